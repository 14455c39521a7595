import type {
  AttemptView,
  DriverEvent,
  Fault,
  JobView,
  Operation,
  Reply,
  TaskEvent,
  TaskStart,
} from "../history.ts";

/** The parts from which the tests of the checker build their histories. */

export type Lines = readonly (DriverEvent | TaskEvent)[];

export const OK = { outcome: "ok" } as const;
export const UNKNOWN = { outcome: "unknown", message: "timed out" } as const;
export const GAP = "\n[nl: 4 bytes of this output are missing]\n";
export const UNEXPLAINED_GAP = "\n[nl: parts of this output are missing]\n";

let calls = 0;

export const rejected = (code: string, retryAfterMillis = 0): Reply => ({
  ...{ outcome: "rejected", code, message: code },
  retryAfterMillis,
});

export const DAMAGED: Reply = {
  outcome: "rejected",
  code: "unreachable",
  message: "the copy on node n1 is damaged; no other reachable node has a copy",
  retryAfterMillis: 1_000,
};

export function call(operation: Operation, reply: Reply = OK): Lines {
  calls += 1;
  return [
    { kind: "call", call: calls, operation },
    { kind: "reply", call: calls, reply },
  ];
}

export const start = (task: string, fields: Partial<TaskStart> = {}): Lines => [
  {
    ...{ kind: "start", task, job: "j", attempt: 1, fence: 1, node: "n1", request: "r", unit: "r" },
    ...{ repeats: "job", group: "", limit: 1, after: "", needs: "", needsApproval: false },
    ...fields,
  },
];
export const end = (task: string, code = 0): Lines => [{ kind: "end", task, code, lines: 1 }];
export const run = (task: string, fields: Partial<TaskStart> = {}, code = 0): Lines => [
  ...start(task, fields),
  ...end(task, code),
];
export const SECOND: Partial<TaskStart> = { attempt: 2, fence: 2 };
export const OTHER = { job: "k", request: "s", unit: "s" };

export const submit = (reply: Reply = { outcome: "ok", id: "j" }, mayFail = false): Lines =>
  call({ name: "submit", request: "r", units: ["r"], mayFail }, reply);
export const finished = (state = "completed"): Lines => [{ kind: "finished", request: "r", state }];
export const submitFragile = (): Lines => submit({ outcome: "ok", id: "j" }, true);
export const SUCCESS = [submit(), run("a"), finished()].flat();

export function view(state: string, ...attempts: readonly Partial<AttemptView>[]): JobView {
  const first = { nodeId: "n1", state: "running", cause: "first", end: "", exitCode: null };
  return {
    ...{ state, reason: "", detail: "", exitCode: null, finishedAt: null },
    attempts: attempts.map((attempt, at) => ({ ...first, number: at + 1, ...attempt })),
  };
}
export const RUNNING = view("running", {});
export const COMPLETED = view("completed", { state: "exited", end: "exited", exitCode: 0 });
export const LOST = view("failed", { state: "lost" });
export const CANCELLED = view("cancelled");
export const read = (job: JobView): Lines =>
  call({ name: "read", job: "j" }, { outcome: "ok", job });
export const readTrimmed = (isTrimmed: boolean): Lines =>
  call({ name: "read", job: "j" }, { outcome: "ok", job: COMPLETED, isTrimmed });
export const RUN_WITH_FILE: Lines[] = [
  start("a"),
  [{ kind: "end", task: "a", code: 0, lines: 1, hash: "written" }],
];
export const failureWithFile = (detail: string): Lines[] => [
  submit(),
  ...RUN_WITH_FILE,
  read({ ...view("failed", { state: "exited", end: "exited", exitCode: 1 }), detail }),
  finished("failed"),
];

export function flowWithFiles(count: number): Lines[] {
  const units = Array.from({ length: count }, (_, at) => `s/${at}`);
  return [
    call({ name: "submit", request: "s", units, mayFail: false }, { outcome: "ok", id: "s" }),
    ...units.map(
      (unit): Lines => [
        ...start(unit, { job: unit, request: "s", unit }),
        { kind: "end", task: unit, code: 0, lines: 1, hash: "written" },
      ],
    ),
  ];
}
export const FLOW_FINISHED: Lines = [{ kind: "finished", request: "s", state: "completed" }];
export const readFile = (reply: Reply): Lines => call({ name: "read-file", job: "j" }, reply);
export const readNothing = (): Lines => call({ name: "read", job: "j" }, rejected("not_found"));
export const readStale = (reply: Reply): Lines => call({ name: "read-stale", job: "j" }, reply);
export const output = (text: string): Lines =>
  call({ name: "read-output", job: "j" }, { outcome: "ok", text });
export const act = (name: "cancel" | "remove", reply: Reply = OK): Lines =>
  call({ name, job: "j" }, reply);

export const fault = (name: Fault, node = "n1", meanwhile: Lines = []): Lines => [
  { kind: "inject", node, fault: name },
  ...meanwhile,
  { kind: "heal", node, fault: name },
];
export const idle = (seconds: number): Lines =>
  Array.from({ length: seconds }, () => ({ kind: "printed", text: "", expected: "" }));
export const OVERLOAD: Lines = [{ kind: "overload" }];
export const exit = (code: number, error: string): Lines => [
  { kind: "exit", node: "n1", code, error },
];
export const timed = (second: number, job: string): Lines =>
  run(job, { job, unit: `r@2026-01-01T00:00:0${second}Z` });
export const EVERY_SECOND: Lines = [{ kind: "scheduled", request: "r", everyMillis: 1_000 }];
