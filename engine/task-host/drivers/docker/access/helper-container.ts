import { existsSync, realpathSync } from "node:fs";
import type Dockerode from "dockerode";
import type { DaemonCapabilities } from "../capabilities.ts";
import { createContainer, discardQuietly } from "../create.ts";
import { beforeStart } from "../pruned.ts";

/** A container in which nl runs one command of its own, as user 0 and without a network. */
type Helper = {
  readonly name: string;
  readonly labels: Record<string, string>;
  readonly image: string;
  readonly command: readonly string[];
  /** Whether it gets this machine's programs. The image should then be empty. */
  readonly hasNodePrograms: boolean;
  /** Whether it runs in the daemon's user namespace, also under `userns-remap`. */
  readonly hasDaemonIds: boolean;
  readonly capabilities?: readonly string[];
  readonly mounts?: readonly Dockerode.MountSettings[];
  readonly log?: DaemonCapabilities["log"];
};

type Run = {
  readonly docker: Dockerode;
  readonly options: Dockerode.ContainerCreateOptions & { readonly name: string };
  readonly signal: AbortSignal;
};

export const HELPER_PATH = "/usr/bin:/bin";
/** What this machine's programs and their libraries need. */
const SYSTEM_DIRECTORIES = ["/usr", "/bin", "/lib", "/lib64"];

export function helperOptions(helper: Helper): Run["options"] {
  const { capabilities = [], mounts = [], log = { Type: "none", Config: {} } } = helper;
  const system = (helper.hasNodePrograms ? SYSTEM_DIRECTORIES : [])
    .filter(existsSync)
    .map((path) => ({ ...bind(realpathSync(path), path), ReadOnly: true }));
  return {
    name: helper.name,
    Image: helper.image,
    Labels: helper.labels,
    Entrypoint: helper.command.slice(0, 1),
    Cmd: helper.command.slice(1),
    Env: [`PATH=${HELPER_PATH}`],
    User: "0:0",
    NetworkDisabled: true,
    HostConfig: {
      NetworkMode: "none",
      ...(helper.hasDaemonIds && { UsernsMode: "host" }),
      ReadonlyRootfs: true,
      CapDrop: ["ALL"],
      CapAdd: capabilities,
      SecurityOpt: ["no-new-privileges", "label=disable"],
      Mounts: [...system, ...mounts],
      LogConfig: log,
    },
  };
}

/** Runs the container to its end, reads its result and removes it. Throws if the daemon rejects a request. */
export async function runHelper<T>(
  { docker, options, signal: abortSignal }: Run,
  read: (container: Dockerode.Container, exitCode: number) => T | Promise<T>,
): Promise<T> {
  const run = async (container: Dockerode.Container): Promise<T> => {
    await container.start({ abortSignal });
    const exit: { StatusCode: number } = await container.wait({ abortSignal });
    return read(container, exit.StatusCode);
  };
  try {
    const container = await createContainer(docker, options, abortSignal);
    // Unlike a job, it may run again if it is pruned before its result is read.
    return await beforeStart(container, run(container), abortSignal);
  } finally {
    await discardQuietly(docker.getContainer(options.name));
  }
}

export function bind(source: string, target: string): Dockerode.MountSettings {
  return { Type: "bind", Source: source, Target: target };
}
