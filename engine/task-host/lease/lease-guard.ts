import type { Lease } from "../../platform/task-host.ts";
import { afterMillis } from "../after-millis.ts";
import type { Task } from "../tasks/task.ts";
import { bootMillis } from "./boot-clock.ts";
import type { LeaseFile } from "./lease-file.ts";
import { LeaseWatch } from "./lease-watch.ts";
import { PauseWatch } from "./pause-watch.ts";

/** Timers do not run during suspend, so the boot clock is polled at least this often. */
const POLL_MILLIS_MAX = 1000;

type Options = {
  readonly file: LeaseFile;
  /** The live tasks that must end with the lease. */
  readonly fenced: () => readonly Task[];
  /** Whether any task is live, fenced or not. */
  readonly hasTasks: () => boolean;
  readonly pauses?: Pick<PauseWatch, "check">;
};

/**
 * When this node loses its lease, terminates the tasks that the cluster may rerun elsewhere: first
 * TERM, then KILL. It makes no calls, so it works without the agent.
 */
export class LeaseGuard {
  readonly #options: Options;
  readonly #watch: LeaseWatch;
  readonly #pauses: Pick<PauseWatch, "check">;
  #unstored: Lease | null = null;
  #cancelPoll: () => void = () => undefined;

  constructor(options: Options) {
    this.#options = options;
    this.#pauses = options.pauses ?? new PauseWatch();
    this.#watch = new LeaseWatch(options.file.read());
  }

  holds(): boolean {
    return this.#watch.holdsAt(this.#check());
  }

  mayRun({ request }: Task): boolean {
    return this.#watch.mayRunAt(this.#check(), request.spec.lostAfterMillis);
  }

  renew(lease: Lease): void {
    // After a suspend, the new lease can arrive before the old one is checked. Tasks under the old
    // lease may be running elsewhere by now.
    this.enforce();
    this.#watch.renew(lease);
    const { lease: newest } = this.#watch;
    if (newest === lease) this.#unstored = lease;
    // Only tasks need the file, and an idle node should let its disk rest.
    if (this.#options.hasTasks()) this.store();
    this.enforce();
  }

  /** Call before a task is journaled, so that the next host finds the lease under which it began. */
  store(): void {
    if (this.#unstored !== null) this.#options.file.write(this.#unstored);
    this.#unstored = null;
  }

  /** Takes the actions that are due and schedules the next check. */
  enforce(): void {
    this.#cancelPoll();
    const now = this.#check();
    let nextAt = Number.POSITIVE_INFINITY;
    for (const task of this.#options.fenced()) {
      const { lostAfterMillis, killGraceMillis } = task.request.spec;
      const state = this.#watch.stateAt(now, lostAfterMillis);
      if (state.kind === "kill") {
        task.stop("lease", 0);
        continue;
      }
      if (state.kind === "term") {
        task.stop("lease", Math.min(state.untilBootMillis - now, killGraceMillis));
      }
      nextAt = Math.min(nextAt, state.untilBootMillis);
    }
    if (nextAt === Number.POSITIVE_INFINITY) return;
    this.#cancelPoll = afterMillis(Math.min(nextAt - now, POLL_MILLIS_MAX), () => this.enforce());
  }

  #check(): number {
    const now = bootMillis();
    if (this.#pauses.check(now)) this.#watch.doubt(now);
    return now;
  }
}
