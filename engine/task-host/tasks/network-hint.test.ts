import { afterEach, beforeEach, expect, test } from "bun:test";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { SPEC_DEFAULTS } from "../../model/job-fields/spec-defaults.ts";
import { NOT_MEASURED } from "../../model/usage/measured-use.ts";
import { TaskOutput } from "../output/task-output.ts";
import { networkHint } from "./network-hint.ts";

let directory = "";
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "nl-hint-"));
});
afterEach(() => rmSync(directory, { recursive: true, force: true }));

const spec = { ...SPEC_DEFAULTS, name: "", command: ["x"], image: "", env: {}, labels: {} };
const failed = { end: "exited", exitCode: 2, signal: "", detail: "", ...NOT_MEASURED } as const;
const HINT = "the job had no network: use --network bridge";

test.each([
  ["a name that does not resolve", "Temporary failure in name resolution", failed, spec, HINT],
  ["another failure", "no such table", failed, spec, ""],
  ["a job that went well", "Network is unreachable", { ...failed, exitCode: 0 }, spec, ""],
  ["a job that had one", "bad address", failed, { ...spec, network: "bridge" } as const, ""],
])("%s", async (_what, said, outcome, ofJob, hint) => {
  const output = new TaskOutput(join(directory, "output"), { keepBytes: 1024 });
  await output.write("stderr", Buffer.from(`x: ${said}\n`));

  expect(await networkHint(ofJob, outcome, output)).toBe(hint);
  output.complete();
});
