import type { AttemptId } from "../../model/ids.ts";
import { afterMillis } from "../after-millis.ts";
import type { TaskDriver } from "../drivers/task-driver.ts";

/** Long enough to report the task's end first, because removing a container loads the machine. */
const TIMEOUT_MILLIS = 200;
/** Timeout for a hung daemon. The next host sweeps what remains. */
const REMOVE_MILLIS_MAX = 1_000;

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

  /** Called when the host is about to exit. */
  async removeNow(): Promise<void> {
    const removals = [...this.#waiting.values()].map((remove) => remove());
    await Promise.race([Promise.all(removals), Bun.sleep(REMOVE_MILLIS_MAX)]);
  }
}
