import { expect, test } from "bun:test";
import { SPEC_DEFAULTS } from "../../model/job-fields/spec-defaults.ts";
import type { JobSpec } from "../../model/job-spec.ts";
import { NOT_MEASURED } from "../../model/usage/measured-use.ts";
import { type Ending, endingOf, taskOutcome, withKilledProcesses } from "./task-end.ts";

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

const TIMEOUT: Ending = { end: "timeout", detail: "" };
const OOM = { end: "oom-killed", exitCode: 137, detail: "it exceeded its memory limit of 256 MiB" };

test.each<[string, JobSpec, Ending | null, object]>([
  ["succeeds", spec, null, { ...OOM, isOverruled: true }],
  ["times out", spec, TIMEOUT, { ...OOM, isOverruled: false }],
  ["has no limit", { ...spec, here: "/" }, null, { ...OOM, detail: "the node ran out of memory" }],
  ["is cancelled", spec, endingOf("cancelled"), { end: "cancelled" }],
])(
  "the outcome of a job that loses a child to the OOM killer and %s",
  (_, job, ending, outcome) => {
    expect(taskOutcome({ ...exit, oomKilled: true }, ending, job)).toMatchObject(outcome);
  },
);

test("stopped background work is reported only with a success", () => {
  const left = { ...exit, killedProcesses: ["sort", "gzip", "sort"] };
  const reported = (ending: Ending | null) =>
    withKilledProcesses(taskOutcome(left, ending, spec), left).killedProcesses;

  expect(reported(null)).toBe("3 background processes (gzip, sort)");
  expect(reported(TIMEOUT)).toBeUndefined();
});

test("an OOM-killed task reports its limit and its peak", () => {
  const peakMemoryBytes = 300 * 1024 * 1024;

  const { detail } = taskOutcome({ ...killed, oomKilled: true, peakMemoryBytes }, null, spec);

  expect(detail).toBe("it exceeded its memory limit of 256 MiB (peak 300 MiB)");
});
