import { expect, test } from "bun:test";
import { join } from "node:path";
import * as source from "../../engine/rest-client/connect.ts";
import type * as Declared from "../../engine/rest-client/index.d.ts";
import { clientBundle, clientTypes } from "../../scripts/interfaces/client-files.ts";
import { expectGolden } from "../support/golden-file.ts";

const root = join(import.meta.dir, "../..");

test("the types of the REST client are current (UPDATE=1 rewrites them)", () =>
  expectGolden(join(root, "proto/openapi.d.ts"), clientTypes()));

test("the bundle of the REST client is current, and imports only built-in modules", async () => {
  const bundle = clientBundle();
  const imports = new Bun.Transpiler().scanImports(bundle).map(({ path }) => path);

  await expectGolden(join(root, "engine/rest-client/index.js"), bundle);
  expect(imports.filter((path) => !path.startsWith("node:"))).toEqual([]);
});

test("the REST client exports what it declares", () => {
  const declared: typeof Declared = source;

  expect(Object.keys(declared).toSorted()).toEqual(["JobError", "NlError", "connect"]);
});
