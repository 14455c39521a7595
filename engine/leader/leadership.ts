import { pollDelayMillis } from "../lib/time/poll-delay.ts";
import type { NodeId, Term } from "../model/ids.ts";
import type { Placement } from "../model/job-spec.ts";
import type { Clock, SleepStore } from "../platform/clock.ts";
import type { LeaderLink } from "../platform/leader-link.ts";
import type { LocalTasks } from "../platform/local-tasks.ts";
import type { Logger } from "../platform/logger.ts";
import type { Notifier } from "../platform/notifier.ts";
import type { Random } from "../platform/random.ts";
import type { ResultReader } from "../platform/result-reader.ts";
import type { Timers } from "../platform/timers.ts";
import type { Replica } from "../replica/replica.ts";
import type { Plan } from "../scheduler/plan.ts";
import type { CommandBody } from "../state/command.ts";
import type { LeaderScheduleCalls } from "./schedule-calls.ts";
import type { LeaderSettings } from "./settings.ts";

export type LeaderDutiesOptions = {
  readonly nodeId: NodeId;
  /** The nl version of this process. */
  readonly version: string;
  readonly replica: Replica;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
  readonly logger: Logger;
  readonly leaderLink: Pick<LeaderLink, "greet">;
  /** If absent, the attempts of an exempt node wait for its return. */
  readonly localTasks?: LocalTasks;
  /** If absent, a restart forgets the time asleep. */
  readonly sleepStore?: SleepStore;
  readonly settings: LeaderSettings;
  readonly notifier: Notifier;
  readonly results: ResultReader;
  /** The default strategy for choosing among nodes with capacity. If absent, the least loaded. */
  readonly placement?: Placement;
  /** When the oldest trusted CA was made. If absent, no CA has been rotated out. */
  readonly trustedSince?: () => number;
  /** Whether this node is low on disk space, so that it leads only if no other node can. */
  readonly isDiskLow: () => boolean;
  readonly lowDiskCause?: () => string | undefined;
  /** Receives the result of each scheduling pass that had pending jobs. */
  readonly onPlanned?: (plan: Plan) => void;
  /** Counts notifications after each delivery attempt. `failed` ones are retried. */
  readonly onDelivery?: (result: "delivered" | "failed" | "dropped", count: number) => void;
};

/**
 * One term of leadership, from when its no-op is applied. It owns the timers and calls of the
 * duties: those that complete after it has ended do nothing.
 */
export class Leadership {
  readonly term: Term;
  readonly options: LeaderDutiesOptions;
  readonly schedules: LeaderScheduleCalls;
  readonly #cancellations = new Set<() => void>();
  #hasEnded = false;

  constructor(term: Term, options: LeaderDutiesOptions, schedules: LeaderScheduleCalls) {
    this.term = term;
    this.options = options;
    this.schedules = schedules;
  }

  get hasEnded(): boolean {
    return this.#hasEnded;
  }

  end(): void {
    this.#hasEnded = true;
    for (const cancel of this.#cancellations) cancel();
    this.#cancellations.clear();
  }

  after(millis: number, callback: () => void): () => void {
    if (this.#hasEnded) return () => {};
    const cancelTimer = this.options.timers.after(millis, () => {
      this.#cancellations.delete(cancel);
      if (!this.#hasEnded) callback();
    });
    const cancel = (): void => {
      this.#cancellations.delete(cancel);
      cancelTimer();
    };
    this.#cancellations.add(cancel);
    return cancel;
  }

  /** Runs once, together with the node's other polls, so that an idle leader wakes up rarely. */
  poll(periodMillis: number, callback: () => void): void {
    this.after(pollDelayMillis(this.options.clock.monotonicMillis(), periodMillis), callback);
  }

  soon(callback: () => void): void {
    this.options.timers.soon(() => {
      if (!this.#hasEnded) callback();
    });
  }

  /** Runs after this turn's callers have their responses, which are sent one turn later. */
  afterAnswers(callback: () => void): void {
    this.soon(() => this.soon(callback));
  }

  propose(body: CommandBody, done: Parameters<Replica["propose"]>[1]): void {
    const principal = `node/${this.options.nodeId}`;
    this.options.replica.propose({ principal, body }, done);
  }
}
