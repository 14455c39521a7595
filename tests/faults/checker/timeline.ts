import type { Fault, HistoryEvent, JobView, Operation, Reply, TaskStart } from "../history.ts";

/** Positions in the history. `to` is infinite for a call or fault that never ended. */
type Span = { readonly from: number; to: number };

/** A task spans its first and last line, so it was certainly alive during all of that. */
export type Task = TaskStart &
  Span & {
    end: Extract<HistoryEvent, { kind: "end" }> | null;
    /** The time of the last line of a client before the task's last line. */
    lastMillis: number;
    /** The time of the next line of a client, which is much later if the clients were blocked. */
    nextMillis: number;
  };

export type Call<Name extends Operation["name"] = Operation["name"]> = Span & {
  readonly operation: Operation & { readonly name: Name };
  readonly sentMillis: number;
  repliedMillis: number;
  reply: Reply;
};

export type FaultSpan = Span & {
  readonly node: string;
  readonly fault: Fault;
  readonly injectedMillis: number;
  healedMillis: number;
};

/** A successful read of a job, stale or not. */
export type JobRead = Span & {
  readonly id: string;
  readonly job: JobView;
  readonly isStale: boolean;
};

type Positioned<Kind> = HistoryEvent & { readonly kind: Kind; readonly position: number };

/** A check returns one sentence for each violation. */
export type Check = (timeline: Timeline) => readonly string[];

/** A task can stop this long after the fault or overload that cost its lease. */
export const REACH_MILLIS = 30_000;

const NO_REPLY: Reply = { outcome: "unknown", message: "no reply" };

/** A history, with the lines of each task, call and fault joined. */
export class Timeline {
  readonly tasks: readonly Task[];
  readonly faults: readonly FaultSpan[];
  readonly reads: readonly JobRead[];
  readonly tasksByJob: ReadonlyMap<string, readonly Task[]>;
  readonly tasksByUnit: ReadonlyMap<string, readonly Task[]>;
  readonly tasksByRequest: ReadonlyMap<string, readonly Task[]>;
  readonly #history: readonly HistoryEvent[];
  readonly #calls: readonly Call[];

  constructor(history: readonly HistoryEvent[]) {
    this.#history = history;
    this.#calls = joinCalls(history);
    this.tasks = joinTasks(history);
    this.faults = joinFaults(history);
    this.tasksByJob = Map.groupBy(this.tasks, ({ job }) => job);
    this.tasksByUnit = Map.groupBy(this.tasks, ({ unit }) => unit);
    this.tasksByRequest = Map.groupBy(this.tasks, ({ request }) => request);
    this.reads = this.calls("read", "read-stale").flatMap(({ operation, reply, from, to }) =>
      reply.outcome === "ok" && reply.job !== undefined
        ? [{ id: operation.job, job: reply.job, isStale: operation.name !== "read", from, to }]
        : [],
    );
  }

  /** The calls with these names, or all calls, in the order in which they were sent. */
  calls<Name extends Operation["name"]>(...names: readonly Name[]): readonly Call<Name>[] {
    return this.#calls.filter(
      (call): call is Call<Name> =>
        names.length === 0 || names.some((name) => name === call.operation.name),
    );
  }

  events<Kind extends HistoryEvent["kind"]>(kind: Kind): readonly Positioned<Kind>[] {
    return this.#history.flatMap((event, position) =>
      event.kind === kind ? [{ ...event, position } as Positioned<Kind>] : [],
    );
  }

  hasSucceeded(unit: string, before = Infinity): boolean {
    return (this.tasksByUnit.get(unit) ?? []).some(({ end, to }) => end?.code === 0 && to < before);
  }
}

export const isAcknowledged = ({ reply }: Pick<Call, "reply">): boolean => reply.outcome === "ok";

export const isFinished = (state: string): boolean =>
  ["completed", "failed", "cancelled", "exited", "declined", "lost"].includes(state);

export const describeTask = ({ unit, job, attempt, node, from }: Task): string =>
  `${unit} (attempt ${attempt} of ${job} on ${node}, line ${from + 1})`;

/** Units that ran as several jobs: those of scheduled times, or all others. */
export function repeatedUnits({ tasksByUnit }: Timeline, isScheduled: boolean): readonly string[] {
  return [...tasksByUnit]
    .filter(([unit, tasks]) => unit.includes("@") === isScheduled && tasks[0]?.repeats !== "jobs")
    .filter(([, tasks]) => new Set(tasks.map(({ job }) => job)).size > 1)
    .map(([unit]) => `${unit} ran as more than one job`);
}

function joinTasks(history: readonly HistoryEvent[]): readonly Task[] {
  const tasks = new Map<string, Task>();
  const nextTimes = findNextTimes(history);
  let lastMillis = 0;
  for (const [at, event] of history.entries()) {
    if ("atMillis" in event) lastMillis = event.atMillis;
    if (!("task" in event)) continue;
    const last = { to: at, lastMillis, nextMillis: nextTimes[at] ?? Infinity };
    if (event.kind === "start") tasks.set(event.task, { ...event, ...last, from: at, end: null });
    const task = tasks.get(event.task);
    if (task === undefined) throw new Error(`line ${at + 1} belongs to no task`);
    Object.assign(task, last);
    if (event.kind === "end") task.end = event;
  }
  return [...tasks.values()];
}

/** For each line, the time of the first line of a client after it. */
function findNextTimes(history: readonly HistoryEvent[]): readonly number[] {
  const times: number[] = [];
  for (const [at, event] of history.entries()) {
    while ("atMillis" in event && times.length < at) times.push(event.atMillis);
  }
  return times;
}

function joinCalls(history: readonly HistoryEvent[]): readonly Call[] {
  const calls = new Map<number, Call>();
  for (const [at, event] of history.entries()) {
    if (event.kind === "call") {
      const sent = { operation: event.operation, from: at, sentMillis: event.atMillis };
      calls.set(event.call, { ...sent, to: Infinity, repliedMillis: Infinity, reply: NO_REPLY });
    }
    if (event.kind !== "reply") continue;
    const call = calls.get(event.call);
    if (call === undefined) throw new Error(`line ${at + 1} belongs to no call`);
    Object.assign(call, { to: at, repliedMillis: event.atMillis, reply: event.reply });
  }
  return [...calls.values()];
}

function joinFaults(history: readonly HistoryEvent[]): readonly FaultSpan[] {
  const spans: FaultSpan[] = [];
  for (const [at, event] of history.entries()) {
    if (event.kind !== "inject" && event.kind !== "heal") continue;
    const { node, fault, kind, atMillis } = event;
    if (kind === "inject")
      spans.push({
        node,
        fault,
        from: at,
        to: Infinity,
        injectedMillis: atMillis,
        healedMillis: Infinity,
      });
    const span = spans.findLast((other) => other.node === node && other.fault === fault);
    if (kind === "heal" && span) Object.assign(span, { to: at, healedMillis: atMillis });
  }
  return spans;
}
