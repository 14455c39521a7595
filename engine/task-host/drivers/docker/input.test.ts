import { afterEach, beforeEach, expect, test } from "bun:test";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Duplex } from "node:stream";
import type { AttemptId } from "../../../model/ids.ts";
import { SPEC_DEFAULTS } from "../../../model/job-fields/spec-defaults.ts";
import { EMPTY_SANDBOX, type RunningTask, type TaskLaunch } from "../task-driver.ts";
import { feedInput, wasInputCut } from "./input.ts";

let directory = "";
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "nl-input-"));
});
afterEach(() => rmSync(directory, { recursive: true, force: true }));

const spec = { ...SPEC_DEFAULTS, name: "", command: ["cat"], image: "", env: {}, labels: {} };

async function* chunks(): AsyncGenerator<Uint8Array> {
  yield Buffer.from("all of it");
}

const launch = (): TaskLaunch => ({
  ...EMPTY_SANDBOX,
  attemptId: "0123456789ab.1" as AttemptId,
  fence: 1,
  clusterId: "c",
  directory,
  env: {},
  spec: { ...spec, stdin: "YWxsIG9mIGl0" },
  stdin: chunks(),
  onOutput: () => undefined,
});

const running: RunningTask = {
  pid: 0,
  usage: () => ({}),
  exited: new Promise(() => undefined),
  terminate: async () => true,
  kill: async () => true,
  signal: async () => true,
  open: async () => ({ ok: false, error: "" }),
};

/** The daemon's side of the stream, which may break while the last bytes are in flight. */
const wire = (error: Error | null = null): Duplex => {
  const stream = new Duplex({
    read: () => undefined,
    write: (_chunk, _encoding, done) => done(),
    final: (done) => done(error),
  });
  return stream.on("error", () => undefined);
};

test("input counts as complete only if all of it arrived", async () => {
  await feedInput(wire(new Error("the daemon has gone")), launch(), running);
  expect(wasInputCut(launch())).toBe(true);

  await feedInput(wire(), launch(), running);
  expect(wasInputCut(launch())).toBe(false);
});

test("a disk error while recording complete input does not crash the host", async () => {
  // A file in its place keeps the task's directory from being created.
  rmSync(directory, { recursive: true });
  writeFileSync(directory, "");

  await feedInput(wire(), launch(), running);

  expect(wasInputCut(launch())).toBe(true);
});
