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

  test("gives each route its own operation id", () => {
    const ids = Map.groupBy(ROUTES, ({ operationId }) => operationId);

    expect([...ids].filter(([, routes]) => routes.length > 1).map(([id]) => id)).toEqual([]);
  });

  test("publishes every JSON body under a name, and query parameters with their types", () => {
    const { paths } = openApi();
    const bodies = JSON.stringify(paths).match(/"application\/json":\{"schema":\{"[^"]*"/g) ?? [];

    expect(new Set(bodies)).toEqual(new Set(['"application/json":{"schema":{"$ref"']));
    expect(paths["/v1/jobs"]?.["get"]).toMatchObject({
      operationId: "listJobs",
      parameters: expect.arrayContaining([
        expect.objectContaining({ name: "stale", schema: { type: "boolean" } }),
        expect.objectContaining({
          name: "limit",
          schema: expect.objectContaining({ type: "integer" }),
        }),
      ]),
    });
  });

  test("matches proto/openapi.yaml (UPDATE=1 rewrites it)", async () => {
    const file = join(import.meta.dir, "../../../proto/openapi.yaml");
    const text = `${Bun.YAML.stringify(openApi(), null, 2)}\n`;

    if (process.env["UPDATE"] === "1") await Bun.write(file, text);

    expect(await Bun.file(file).text()).toBe(text);
  });
});
