import type Dockerode from "dockerode";
import type { BeforeAdoption, RunningTask, TaskLaunch } from "../task-driver.ts";
import { LOG_BYTES } from "./capabilities.ts";
import { RELAY_LABEL } from "./container.ts";
import { isNotFound } from "./failure.ts";
import { stopSignalOf } from "./image-defaults.ts";
import type { ExitDelay } from "./init/exit-delay.ts";
import { endedByCut, wasInputCut } from "./input.ts";
import { ContainerOutput } from "./output.ts";
import { containerTask } from "./task.ts";
import type { DaemonWatch } from "./watch.ts";

type Adoption = {
  readonly docker: Dockerode;
  readonly container: Dockerode.Container;
  readonly watch: DaemonWatch;
  readonly exitDelay: ExitDelay;
  readonly launch: TaskLaunch;
  readonly before: BeforeAdoption;
  /** The daemon has been unavailable since the previous host ran. */
  readonly wasDaemonDown: boolean;
};

/** Takes over a container that a previous host started. */
export async function adoptContainer(adoption: Adoption): Promise<RunningTask | null> {
  const { docker, container, watch, launch, before } = adoption;
  const found = await inspectOwn(container, launch);
  if (found === null) return null;
  if (found.State.Status === "created") {
    await container.remove({ force: true, v: true });
    return null;
  }
  const logBytes = logBytesOf(found.HostConfig?.LogConfig?.Config?.["max-size"]);
  const hasRelay = found.Config.Labels[RELAY_LABEL] === "true";
  const output = new ContainerOutput(container, launch, { ...before, logBytes, hasRelay });
  await output.resume(watch.life(docker));
  const stopSignal = stopSignalOf(found.Config);
  const { isOfAnotherBoot } = before;
  const task = containerTask({ ...adoption, output, stopSignal, isOfAnotherBoot });
  return wasInputCut(launch) ? endedByCut(task, "the task host exited") : task;
}

/** The previous host may have chosen another size. Podman reports none. */
const logBytesOf = (size = ""): number =>
  /^\d+m$/.test(size) ? Number.parseInt(size, 10) * 1_000_000 : LOG_BYTES;

/** Null: there is no such container, or it belongs to another attempt. */
async function inspectOwn(
  container: Dockerode.Container,
  launch: TaskLaunch,
): Promise<Dockerode.ContainerInspectInfo | null> {
  try {
    const found = await container.inspect();
    return found.Config.Labels["nl.fence"] === `${launch.fence}` ? found : null;
  } catch (error) {
    if (isNotFound(error)) return null;
    throw error;
  }
}
