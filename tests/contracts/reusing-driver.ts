import { containerName } from "../../engine/task-host/drivers/docker/container.ts";
import { DockerDriver } from "../../engine/task-host/drivers/docker/docker-driver.ts";
import { mayShareContainer } from "../../engine/task-host/drivers/docker/reuse/reusable.ts";
import type { StartGate, TaskLaunch } from "../../engine/task-host/drivers/task-driver.ts";

export const ARRAY = "short";
export const OTHER_ARRAY = "also-short";

/** A Docker driver that reuses containers from the first element of `ARRAY` on. */
export class ReusingDriver extends DockerDriver {
  /** With `counts`, the tasks that have started without a container of their own. */
  reusedCount = 0;
  /** With `counts`, the commands that could have shared a container, and got their own. */
  readonly notReused: string[] = [];
  readonly #counts: boolean;
  #probed: Promise<unknown> | null = null;

  constructor(hostKey: string, directory: string, { counts = false } = {}) {
    super({ hostKey, directory, shortArrays: new Set([ARRAY, OTHER_ARRAY]) });
    this.#counts = counts;
  }

  override async start(launch: TaskLaunch, gate: StartGate) {
    // The probe job belongs to no array.
    if (!launch.array) return super.start(launch, gate);
    // As in a task host, a probe comes first.
    this.#probed ??= this.probe();
    await this.#probed;
    // The runtime creates a working directory in /tmp, which the starter could not restore.
    const mayShare = mayShareContainer(launch) && !launch.spec.workdir.startsWith("/tmp/");
    const started = await super.start(launch, gate);
    const own = ["docker", "container", "inspect", containerName(launch)];
    if (!started.ok || !this.#counts) return started;
    if (!Bun.spawnSync(own).success) this.reusedCount += 1;
    else if (mayShare) this.notReused.push(launch.spec.command.join(" "));
    return started;
  }
}
