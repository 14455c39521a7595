import { expect, test } from "bun:test";
import type { World } from "../../cli/world.ts";
import { readFlowFile } from "../../flows/flow-file.ts";
import { Uploads } from "../../uploads/uploads.ts";
import { parseSpec, readSpecFile } from "./spec-file.ts";

const args = { positionals: ["-"], jobCommand: [] };
const contextWithInput = (text: string) => ({
  args,
  uploads: new Uploads({ args, world: { env: {} } } as never),
  world: { readInput: async () => text, env: {} } as unknown as World,
});

const job = async (text: string) => {
  const { fields, written, toFailure } = await readSpecFile("-", contextWithInput(text));
  return parseSpec(fields, written, toFailure);
};
const flow = (text: string) => readFlowFile(contextWithInput(text));

test.each([
  [job, "run: echo\ntimeout: 2:15\n", "standard input, line 2: timeout: must be a duration"],
  [job, "jobs: {a: {run: echo}}\n", "a file with the field jobs needs another command"],
  [
    flow,
    "jobs:\n  a:\n    run: echo\n    comand: b\n",
    "standard input, line 4: jobs.a.comand: is",
  ],
  [flow, "templates: {a: {run: echo}}\n", "a file with the field templates needs another command"],
  [flow, "run: echo\n", "a file with the field run needs another command"],
])("%p rejects %j with its line, or names the right command", async (read, text, sentence) => {
  const rejection: unknown = await read(text).catch((error: unknown) => error);

  expect(String(rejection)).toContain(sentence);
});
