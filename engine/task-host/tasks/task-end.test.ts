import { expect, test } from "bun:test";
import { SPEC_DEFAULTS } from "../../model/job-fields/spec-defaults.ts";
import { NOT_MEASURED } from "../../model/usage/measured-use.ts";
import { endingOf, taskOutcome } from "./task-end.ts";

const spec = { ...SPEC_DEFAULTS, name: "", command: ["x"], image: "", env: {}, labels: {} };

const exit = { exitCode: 0, signal: "", oomKilled: false, ...NOT_MEASURED, lostDetail: "" };
const killed = { ...exit, exitCode: 137, signal: "SIGKILL" };

test.each([
  ["its own code", { ...exit, exitCode: 3 }, "exited"],
  ["its own signal", killed, "signalled"],
  ["the kernel's mark", { ...killed, oomKilled: true }, "oom-killed"],
  ["nobody's word", { ...exit, exitCode: null, lostDetail: "gone" }, "agent-fault"],
])("a task that ended by %s is reported as such", (_what, how, end) => {
  expect<string>(taskOutcome(how, null, spec).end).toBe(end);
});

test("a task that nl stopped is reported with nl's reason and its exit code", () => {
  const outcome = taskOutcome({ ...exit, exitCode: 3 }, endingOf("cancelled"), spec);

  expect(outcome).toMatchObject({ end: "cancelled", exitCode: 3 });
});

test("a task that survives the OOM kill of a child succeeds, with a note", () => {
  const { end, detail } = taskOutcome({ ...exit, oomKilled: true }, null, spec);

  expect(end).toBe("exited");
  expect(detail).toStartWith("a child process was killed: it exceeded the memory limit of 256 MiB");
});

test("an OOM-killed task reports its limit and its peak", () => {
  const peakMemoryBytes = 300 * 1024 * 1024;

  const { detail } = taskOutcome({ ...killed, oomKilled: true, peakMemoryBytes }, null, spec);

  expect(detail).toBe("it exceeded its memory limit of 256 MiB (peak 300 MiB)");
});
