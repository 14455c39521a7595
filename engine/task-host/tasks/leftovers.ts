import type { AttemptId } from "../../model/ids.ts";
import { afterMillis } from "../after-millis.ts";
import type { TaskDriver } from "../drivers/task-driver.ts";

/** Long enough to report the task's end first, because removing a container loads the machine. */
const TIMEOUT_MILLIS = 200;
/** Timeout for a hung daemon. The next host sweeps what remains. */
const REMOVE_MILLIS_MAX = 1_000;
/** A daemon may still be creating a container for a host that was killed. */
const SECOND_SWEEP_MILLIS = 5_000;
/** The second sweep is repeated until the daemon completes it. */
const RETRY_MILLIS = 300_000;

type Sweeper = Pick<TaskDriver, "sweep" | "outlivesHost">;
type Remover = Pick<TaskDriver, "remove">;

/** Removes the resources of finished tasks shortly after they end. */
export class Leftovers {
  readonly #waiting = new Map<AttemptId, () => Promise<void>>();

  removeSoon(driver: Remover, attemptId: AttemptId): void {
    const cancel = afterMillis(TIMEOUT_MILLIS, () => void remove());
    const remove = async (): Promise<void> => {
      cancel();
      this.#waiting.delete(attemptId);
      // If this fails, the next host sweeps.
      await driver.remove(attemptId).catch(() => undefined);
    };
    this.#waiting.set(attemptId, remove);
  }

  /**
   * Sweeps at the host's start only. Nodes in containers can have one daemon and the same path, and
   * would take each other's running tasks for leftovers.
   */
  sweep(driver: Sweeper, isKnown: (attemptId: AttemptId) => boolean): void {
    const sweepAfter = (millis: number): void => {
      const sweep = (): void => void driver.sweep(isKnown).catch(() => sweepAfter(RETRY_MILLIS));
      setTimeout(sweep, millis).unref();
    };
    void driver.sweep(isKnown).catch(() => undefined);
    if (driver.outlivesHost) sweepAfter(SECOND_SWEEP_MILLIS);
  }

  /** Called when the host is about to exit. */
  async removeNow(): Promise<void> {
    const removals = [...this.#waiting.values()].map((remove) => remove());
    await Promise.race([Promise.all(removals), Bun.sleep(REMOVE_MILLIS_MAX)]);
  }
}
