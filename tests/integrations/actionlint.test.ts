import { expect, test } from "bun:test";
import { join } from "node:path";
import { $ } from "bun";
import { isMissing, toolPath } from "../support/requirements.ts";

test.skipIf(isMissing("actionlint"))("actionlint finds no error in the workflows", async () => {
  const { exitCode, stdout, stderr } = await $`${toolPath("actionlint")} *.yml`
    .cwd(join(import.meta.dir, "../../.github/workflows"))
    .quiet()
    .nothrow();

  expect([exitCode, `${stdout}${stderr}`]).toEqual([0, ""]);
});
