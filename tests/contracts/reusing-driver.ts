import { containerName } from "../../engine/task-host/drivers/docker/container.ts";
import { DockerDriver } from "../../engine/task-host/drivers/docker/docker-driver.ts";
import type { StartGate, TaskLaunch } from "../../engine/task-host/drivers/task-driver.ts";

export const ARRAY = "short";

/** A Docker driver that reuses containers from the first element of `ARRAY` on. */
export class ReusingDriver extends DockerDriver {
  /** With `counts`, the tasks that have started without a container of their own. */
  reusedCount = 0;
  readonly #counts: boolean;
  #probed: Promise<unknown> | null = null;

  constructor(hostKey: string, directory: string, { counts = false } = {}) {
    super({ hostKey, directory, shortArrays: new Set([ARRAY]) });
    this.#counts = counts;
  }

  override async start(launch: TaskLaunch, gate: StartGate) {
    // The probe job belongs to no array.
    if (!launch.array) return super.start(launch, gate);
    // As in a task host, a probe comes first.
    this.#probed ??= this.probe();
    await this.#probed;
    const started = await super.start(launch, gate);
    const own = ["docker", "container", "inspect", containerName(launch)];
    if (started.ok && this.#counts && !Bun.spawnSync(own).success) this.reusedCount += 1;
    return started;
  }
}
