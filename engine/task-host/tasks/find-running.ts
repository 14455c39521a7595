import type { DriverLadder } from "../drivers/driver-ladder.ts";
import type { RunningTask } from "../drivers/task-driver.ts";
import { withRetries } from "../drivers/with-retries.ts";
import { bootId } from "../lease/boot-clock.ts";
import type { Began } from "./began.ts";
import type { Task } from "./task.ts";

/**
 * Looks for a task of the previous host. Without a recorded driver, the crash came before or during
 * the start. Only tasks that die with their host can remain, so there is no need to wait for a
 * daemon that may not exist.
 */
export async function findRunning(
  ladder: DriverLadder,
  task: Task,
  started: (Began & { readonly driver: string }) | null,
): Promise<{ readonly running: RunningTask | null; readonly driver: string }> {
  const isOfAnotherBoot = started !== null && started.bootId !== bootId();
  const before = { delivered: task.output.totals, isOfAnotherBoot };
  const candidates = ladder
    .all()
    .filter(({ name, outlivesHost }) =>
      started === null ? !outlivesHost : name === started.driver,
    );
  for (const driver of candidates) {
    const running = await withRetries(() => driver.adopt(task.launch(), before));
    if (running !== null) return { running, driver: driver.name };
  }
  return { running: null, driver: started?.driver ?? "" };
}
