import { appendFileSync, chmodSync, readFileSync } from "node:fs";

/** The first line of a task. It also states the rules under which the task was submitted. */
export type TaskStart = {
  readonly kind: "start";
  /** Unique to the process, so that two starts of one attempt can be told apart. */
  readonly task: string;
  readonly job: string;
  readonly attempt: number;
  readonly fence: number;
  readonly node: string;
  /** The submission or schedule that the task belongs to. */
  readonly request: string;
  /** The work within it: the job, step, element or scheduled time. */
  readonly unit: string;
  /** `once`: one task. `job`: one job. `jobs`: the unit may be rerun or computed again. */
  readonly repeats: "once" | "job" | "jobs";
  /** At most `limit` tasks of a group may run at a time. Empty for no group. */
  readonly group: string;
  readonly limit: number;
  /** The unit whose tasks must have stopped, and the unit that must have succeeded; or empty. */
  readonly after: string;
  readonly needs: string;
  readonly needsApproval: boolean;
};

export type AttemptView = {
  readonly number: number;
  readonly nodeId: string;
  readonly state: string;
  readonly cause: string;
  readonly end: string;
  readonly exitCode: number | null;
};

export type JobView = {
  readonly state: string;
  readonly reason: string;
  readonly detail: string;
  readonly exitCode: number | null;
  readonly finishedAt: string | null;
  readonly attempts: readonly AttemptView[];
};

export type Submission = {
  readonly request: string;
  /** The units that have succeeded when the request has completed. */
  readonly units: readonly string[];
  /** A fault may end it early. */
  readonly mayFail: boolean;
};

export type Operation =
  | ({ readonly name: "submit" } & Submission)
  /** Another spec, whose tasks have this `request`, under the id of an acknowledged job. */
  | { readonly name: "submit-conflicting"; readonly request: string }
  | { readonly name: "approve"; readonly request: string }
  | { readonly name: "read" | "read-stale" | "read-output" | "read-file"; readonly job: string }
  | { readonly name: "cancel" | "remove"; readonly job: string }
  | { readonly name: "drain" | "undrain"; readonly node: string };

/** What the checker needs of a successful response. */
export type Content = {
  readonly id?: string;
  readonly job?: JobView;
  readonly ageMillis?: number;
  /** The store limit has cost the job some of its data. */
  readonly isTrimmed?: boolean;
  readonly text?: string;
  readonly hash?: string;
};

export type Reply =
  | ({ readonly outcome: "ok" } & Content)
  | {
      readonly outcome: "rejected";
      readonly code: string;
      readonly message: string;
      readonly retryAfterMillis: number;
    }
  | { readonly outcome: "unknown"; readonly message: string };

export type Fault =
  | "kill-agent"
  | "kill-task-host"
  | "crash"
  | "cut-power"
  | "cut-power-after-exit"
  | "slow-link"
  | "freeze-agent"
  | "freeze-task-host"
  | "freeze-machine"
  | "partition"
  | "partition-inbound"
  | "partition-from-one"
  | "fill-disk"
  | "damage-copies"
  | "corrupt-log"
  | "drain"
  | "upgrade";

export type TaskEvent =
  | TaskStart
  | { readonly kind: "beat"; readonly task: string }
  | {
      readonly kind: "end";
      readonly task: string;
      readonly code: number;
      /** What the task printed: this many numbered lines, and then its item, if it has one. */
      readonly lines: number;
      readonly item?: string;
      /** Of its artifact. Empty without one. */
      readonly hash?: string;
    }
  /** A file was produced, or arrived as an input or a download. */
  | { readonly kind: "wrote" | "received"; readonly file: string; readonly hash: string };

export type DriverEvent =
  | { readonly kind: "call"; readonly call: number; readonly operation: Operation }
  | { readonly kind: "reply"; readonly call: number; readonly reply: Reply }
  /** The state in which a client saw its request finish. */
  | { readonly kind: "finished"; readonly request: string; readonly state: string }
  /** What a command printed when it exited with 0. */
  | { readonly kind: "printed"; readonly text: string; readonly expected: string }
  /** Every time of this schedule is due to run, however late. */
  | { readonly kind: "scheduled"; readonly request: string; readonly everyMillis: number }
  | { readonly kind: "inject" | "heal"; readonly node: string; readonly fault: Fault }
  /** The machine that runs the test has kept an agent or a task host from running. */
  | { readonly kind: "overload" }
  /** An agent ended, although no signal was sent to it. */
  | { readonly kind: "exit"; readonly node: string; readonly code: number; readonly error: string }
  /** A server's state after all faults. */
  | {
      readonly kind: "state";
      readonly node: string;
      readonly index: number;
      readonly hash: string;
    };

export type HistoryEvent = TaskEvent | (DriverEvent & { readonly atMillis: number });

/**
 * The file that tasks and clients append to. Each event is one atomic append, so the order of the
 * lines is the order in which things happened, without any clock.
 */
export class History {
  readonly path: string;
  #calls = 0;

  constructor(path: string) {
    this.path = path;
    appendFileSync(path, "");
    chmodSync(path, 0o666);
  }

  record(event: DriverEvent | TaskEvent): void {
    const atMillis = Math.round(performance.now());
    appendFileSync(this.path, `${JSON.stringify({ ...event, atMillis })}\n`);
  }

  /** Records the operation before it is sent, and its reply after it has arrived. */
  async call(operation: Operation, send: () => Promise<Reply>): Promise<Reply> {
    const call = ++this.#calls;
    this.record({ kind: "call", call, operation });
    const reply = await send();
    this.record({ kind: "reply", call, reply });
    return reply;
  }
}

/** Its code is `unreachable`, as for a holder that is down, so only the message shows it. */
export const reportsDamage = (reply: Reply): boolean =>
  reply.outcome === "rejected" && reply.message.includes("is damaged; no other reachable node");

/** The last line is left out if a task is still writing it. */
export const readHistory = (path: string): readonly HistoryEvent[] =>
  readFileSync(path, "utf8")
    .split("\n")
    .slice(0, -1)
    .map((line) => JSON.parse(line));
