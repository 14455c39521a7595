import { describe, expect, test } from "bun:test";
import { join } from "node:path";
import { OPERATIONS } from "../../model/operations.ts";
import { openApi } from "./open-api.ts";
import { ROUTES } from "./routes.ts";

describe("the table of routes", () => {
  test("implements each route in the table of operations exactly once", () => {
    const declared = new Set(Object.values(OPERATIONS).flatMap(({ rest }) => rest));
    const implemented = ROUTES.map(({ verb, path }) => `${verb.toUpperCase()} ${path}`);

    expect(implemented.sort()).toEqual([...declared].sort());
  });

  test("matches proto/openapi.yaml (UPDATE=1 rewrites it)", async () => {
    const file = join(import.meta.dir, "../../../proto/openapi.yaml");
    const text = `${Bun.YAML.stringify(openApi(), null, 2)}\n`;

    if (process.env["UPDATE"] === "1") await Bun.write(file, text);

    expect(await Bun.file(file).text()).toBe(text);
  });
});
