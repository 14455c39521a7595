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
  #cancelPoll: () => void = () => undefined;

  constructor(options: Options) {
    this.#options = options;
    this.#pauses = options.pauses ?? new PauseWatch();
    this.#watch = new LeaseWatch(options.file.read());
  }

  holds(): boolean {
    return this.#watch.holdsAt(this.#check());
  }

  renew(lease: Lease): void {
    // After a suspend, the new lease can arrive before the old one is checked. Tasks under the old
    // lease may be running elsewhere by now.
    this.enforce();
    this.#watch.renew(lease);
    const { lease: newest } = this.#watch;
    if (newest === lease) this.#options.file.write(lease);
    this.enforce();
  }

  /** Takes the actions that are due and schedules the next check. */
  enforce(): void {
    this.#cancelPoll();
    const now = this.#check();
    const fenced = this.#options.fenced();
    if (fenced.length === 0) return;
    const state = this.#watch.stateAt(now);
    if (state.kind === "kill") {
      for (const task of fenced) task.stop("lease", 0);
      return;
    }
    const left = state.untilBootMillis - now;
    if (state.kind === "term") {
      for (const task of fenced) {
        task.stop("lease", Math.min(left, task.request.spec.killGraceMillis));
      }
    }
    this.#cancelPoll = afterMillis(Math.min(left, POLL_MILLIS_MAX), () => this.enforce());
  }

  #check(): number {
    const now = bootMillis();
    if (this.#pauses.check(now)) this.#watch.doubt(now);
    return now;
  }
}
