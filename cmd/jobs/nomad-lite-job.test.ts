import { expect, spyOn, test } from "bun:test";
import { dispatch } from "../cli/dispatch.ts";
import type { World } from "../cli/world.ts";
import { tree } from "../tree.ts";
import { ps } from "./ps.ts";
import { submit } from "./submit.ts";

test.each([
  ["submit", submit, ["job", "submit", "echo a; echo b"], ["sh", "-c", "echo a; echo b"], false],
  ["submit", submit, ["job", "submit", "--type", "test_sleep"], [], false],
  ["list", ps, ["job", "-o", "json", "list"], [], true],
])("nl job %s does what it does in nomad-lite", async (_name, known, words, line, isAll) => {
  const start = spyOn(known, "start").mockResolvedValue(0);
  const found = await dispatch(tree, words);
  if (found.kind !== "run") throw new Error("not a command");

  await found.command.start(found.args, {} as World);

  const [args] = start.mock.lastCall ?? [];
  start.mockRestore();
  expect(args?.jobCommand).toEqual(line);
  expect(args !== undefined && "all" in args && args.all).toBe(isAll);
});
