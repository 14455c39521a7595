import { chmodSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type Dockerode from "dockerode";
import { orNull } from "../../../../lib/result.ts";
import { nodeKeyOf } from "../../../server/host-key.ts";
import { MACHINE } from "../../launcher/linux.ts";
import { type ContainerPlan, containerOptions } from "../container.ts";
import { discardQuietly } from "../create.ts";
import { createChecked } from "../start.ts";
import type { ImageUsers } from "../user.ts";
import type { DaemonLife } from "../watch.ts";
import { Starter } from "./container-starter.ts";
import { imageObstacle, needsChownContainer, ownWork, starterWorkdir } from "./reusable.ts";
import { SharedWork } from "./shared-work.ts";
import { STARTER_BUILDS } from "./starter-builds.ts";
import { WarmContainer } from "./warm-container.ts";

/** What the driver knows when a container is created. */
export type Daemon = {
  readonly docker: Dockerode;
  readonly life: DaemonLife;
  readonly users: ImageUsers;
  readonly plan: ContainerPlan;
};

type Opening = {
  readonly name: string;
  readonly hostDirectory: string;
  readonly signal: AbortSignal;
  readonly onRemoved: () => void;
};

/** In the host's directory: the /work of each container. */
export const WORK_DIRECTORIES = "warm-containers";

/** The label of a reused container. Its value is the container's name. */
export const WARM_LABEL = "nl.warm";

/** The starter takes the place of Docker's init, so an element finds the same files. */
const STARTER_TARGET = "/sbin/docker-init";

/** Throws an error that names the reason if the elements need containers of their own. */
export async function openContainer(daemon: Daemon, opening: Opening): Promise<WarmContainer> {
  const { docker, life, users } = daemon;
  const { name, hostDirectory, signal, onRemoved } = opening;
  const obstacle = imageObstacle(daemon.plan.image);
  if (obstacle !== null) throw new Error(obstacle);
  const hasWork = ownWork(daemon.plan.launch) !== undefined;
  const work = hasWork ? new SharedWork(join(hostDirectory, WORK_DIRECTORIES, name)) : null;
  try {
    const { plan } = daemon;
    const optionsOf = starterOptions(opening, work);
    const created = await createChecked({ docker, gate: { signal }, plan, users }, optionsOf);
    if (!created.ok) throw new Error(created.error.detail);
    const { container, user } = created.value;
    if (needsChownContainer(plan, user)) throw new Error("its files belong to another user");
    const starter = new Starter(container, life);
    const limitsMemory = plan.capabilities.limits.includes("memory");
    await starter.open({ name, limitsMemory, signal });
    return new WarmContainer({ container, starter, plan, user, work, onRemoved });
  } catch (error) {
    await Promise.all([discardQuietly(docker.getContainer(name)), work?.remove()]);
    throw error;
  }
}

/** The options of an element's own container, without anything of that one element. */
function starterOptions({ name, hostDirectory }: Opening, work: SharedWork | null) {
  const source = writeStarter(hostDirectory);
  const bind = { Type: "bind", Source: source, Target: STARTER_TARGET, ReadOnly: true } as const;
  return (plan: ContainerPlan): Dockerode.ContainerCreateOptions => {
    const { launch, hostKey } = plan;
    const own = ownWork(launch);
    const mounts = launch.mounts.map((one) =>
      one === own && work !== null ? { ...one, source: work.path } : one,
    );
    // The names keep the variables in the order that the daemon gives them.
    const names = Object.fromEntries(Object.keys(launch.env).map((variable) => [variable, ""]));
    // A probe of an earlier release kills every process whose marks are all empty.
    const env = { ...names, ...("NL_JOB_ID" in names && { NL_JOB_ID: name }) };
    const options = containerOptions({ ...plan, launch: { ...launch, env, mounts } });
    return {
      ...options,
      name,
      Entrypoint: [STARTER_TARGET],
      Cmd: [name],
      WorkingDir: starterWorkdir(plan),
      Labels: {
        "nl.host": hostKey,
        "nl.node": nodeKeyOf(hostDirectory),
        "nl.cluster": launch.clusterId,
        "nl.array": launch.array ?? "",
        [WARM_LABEL]: name,
      },
      AttachStdin: true,
      OpenStdin: true,
      StdinOnce: true,
      HostConfig: {
        ...options.HostConfig,
        Mounts: [...(options.HostConfig?.Mounts ?? []), bind],
        Init: false,
        LogConfig: { Type: "none", Config: {} },
      },
    };
  };
}

/** It is not replaced needlessly, because the runtime cannot mount a file that is being replaced. */
function writeStarter(hostDirectory: string): string {
  const path = join(hostDirectory, "starter");
  const program = Buffer.from(STARTER_BUILDS[MACHINE], "base64");
  if (orNull(() => readFileSync(path))?.equals(program)) return path;
  writeFileSync(`${path}.new`, program);
  chmodSync(`${path}.new`, 0o755);
  renameSync(`${path}.new`, path);
  return path;
}
