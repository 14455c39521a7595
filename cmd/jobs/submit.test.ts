import { expect, test } from "bun:test";
import { group } from "../cli/command.ts";
import { dispatch } from "../cli/dispatch.ts";
import type { World } from "../cli/world.ts";
import { submit } from "./submit.ts";

test.each([
  ["--id", "0123456789ab"],
  ["--type", "report"],
  ["--param", "day=1"],
  ["--payload", "x"],
  ["--upload", "."],
])("a single-job flag is rejected with --jsonl: %s", async (flag, value) => {
  const root = group({ subCommands: { submit: () => submit } });
  const found = await dispatch(root, ["submit", "--jsonl", "-f", "/none", flag, value]);
  if (found.kind !== "run") throw new Error("not a command");

  const submitting = submit.start(found.args, { env: {} } as unknown as World);

  await expect(submitting).rejects.toThrow(`${flag} applies to a single job`);
});
