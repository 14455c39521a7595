import { describe, expect, test } from "bun:test";
import { join } from "node:path";
import { ROUTES } from "../operations/registry.ts";
import { openApi } from "./open-api.ts";

describe("the table of routes", () => {
  test("has each verb and path once", () => {
    const names = ROUTES.map(({ verb, path }) => `${verb} ${path}`);

    expect(names).toEqual([...new Set(names)]);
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
    const published = Bun.YAML.parse(await Bun.file(file).text()) as ReturnType<typeof openApi>;
    const current = openApi();
    const paths = inOrderOf(published.paths, current.paths);
    const schemas = inOrderOf(published.components.schemas, current.components.schemas);
    const document = { ...current, paths, components: { ...current.components, schemas } };
    const text = `${Bun.YAML.stringify(document, null, 2)}\n`;

    if (process.env["UPDATE"] === "1") await Bun.write(file, text);

    expect(await Bun.file(file).text()).toBe(text);
  });
});

/** Keeps the published order and appends new keys, so that moving a declaration changes nothing. */
function inOrderOf(published: object, current: object): object {
  const kept = Object.entries(published).filter(([key]) => key in current);
  return { ...Object.fromEntries(kept), ...current };
}
