import { expect, test } from "bun:test";
import { SPEC_DEFAULTS } from "../../model/job-fields/spec-defaults.ts";
import type { JobSpec } from "../../model/job-spec.ts";
import { NOT_MEASURED } from "../../model/usage/measured-use.ts";
import { type Ending, endingOf, killNotes, taskOutcome } from "./task-end.ts";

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

const growing = { ...spec, resources: { ...spec.resources, memoryMaxBytes: 2 ** 30 } };
const TIMEOUT: Ending = { end: "timeout", detail: "" };
const OVER_LIMIT = ["a child process was killed: it exceeded the memory limit of 256 MiB"];
const NODE_FULL = ["a process was killed: the node ran out of memory"];

test.each<[string, JobSpec, Ending | null, string, string[]]>([
  ["a job that succeeds", spec, null, "exited", OVER_LIMIT],
  ["a job that times out", spec, TIMEOUT, "timeout", OVER_LIMIT],
  ["a job without a limit", { ...spec, here: "/" }, null, "exited", NODE_FULL],
  ["a job with memory_max that succeeds", growing, null, "oom-killed", []],
  ["a job with memory_max that times out", growing, TIMEOUT, "oom-killed", []],
  ["a cancelled job with memory_max", growing, endingOf("cancelled"), "cancelled", OVER_LIMIT],
])("the OOM kill of a child is the outcome or a note of %s", (_, job, ending, end, notes) => {
  const survived = { ...exit, oomKilled: true };

  const outcome = taskOutcome(survived, ending, job);

  expect(outcome).toMatchObject({ end, exitCode: end === "oom-killed" ? 137 : 0 });
  expect(killNotes(survived, outcome, job)).toEqual(notes);
});

test("killed background processes are named, unless nl stopped the task", () => {
  const left = { ...exit, killedProcesses: ["sort", "gzip", "sort"] };
  const notes = (ending: Ending | null) => killNotes(left, taskOutcome(left, ending, spec), spec);

  expect(notes(null).join()).toStartWith("killed 3 background processes (gzip, sort) after");
  expect(notes(TIMEOUT)).toEqual([]);
});

test("an OOM-killed task reports its limit and its peak", () => {
  const peakMemoryBytes = 300 * 1024 * 1024;

  const { detail } = taskOutcome({ ...killed, oomKilled: true, peakMemoryBytes }, null, spec);

  expect(detail).toBe("it exceeded its memory limit of 256 MiB (peak 300 MiB)");
});
