import { chmodSync, existsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type Dockerode from "dockerode";
import { err, ok, type Result } from "../../../lib/result.ts";
import type { AttemptId } from "../../../model/ids.ts";
import { SPEC_DEFAULTS } from "../../../model/job-fields/spec-defaults.ts";
import { nodeKeyOf } from "../../server/host-key.ts";
import { SET_UID_RULES } from "../seccomp/seccomp-rules.ts";
import { EMPTY_SANDBOX, INIT_MEMORY_FILES, type TaskLaunch } from "../task-driver.ts";
import { unlessAborted } from "../unless-aborted.ts";
import {
  type DaemonCapabilities,
  type DaemonInfo,
  dockerCapabilities,
  podmanCapabilities,
} from "./capabilities.ts";
import { containerOptions } from "./container.ts";
import { createContainer, discard, discardQuietly } from "./create.ts";
import { CONFLICT, ContainerRemoved, errorText, httpStatus } from "./failure.ts";
import { emptyImage } from "./image.ts";
import { beforeStart, despitePruning } from "./pruned.ts";
import { dockerSeccompProfile } from "./seccomp.ts";
import { unenforcedLimits } from "./unenforced-limits.ts";
import type { ImageUsers } from "./user.ts";

const HOSTS = "127.0.0.1\tlocalhost\n::1\tlocalhost ip6-localhost ip6-loopback\n";
const HOSTS_FILE = "hosts";
const CONFLICT_PAUSE_MILLIS = 100;

type TrialOptions = Dockerode.ContainerCreateOptions & { readonly name: string };

type Host = { readonly hostKey: string; readonly directory: string };

type Guess = {
  readonly host: Host;
  readonly imageId: string;
  readonly users: ImageUsers;
  readonly signal: AbortSignal;
};

/** Whether a host of this directory has reached a daemon. The file precedes every container. */
export const wasProbed = (directory: string): boolean => existsSync(join(directory, HOSTS_FILE));

/**
 * The best capabilities that this daemon may have, which only a job can confirm. One container that
 * never starts reveals both the masked paths and the image's accounts.
 */
export async function guessCapabilities(
  docker: Dockerode,
  { host, imageId: image, users, signal }: Guess,
): Promise<DaemonCapabilities> {
  const capabilities = await bestCapabilities(docker, host.directory);
  const readAccounts = (container: Dockerode.Container) => users.accounts(container, image);
  const trial = { docker, host, image, capabilities, signal };
  return { ...capabilities, maskedPaths: await pathsToMask(trial, readAccounts) };
}

/**
 * Detects which options and limits this daemon supports, by starting containers configured like
 * those of tasks. The first that starts wins. If none does, the first error is reported.
 */
export async function probeDaemon(
  docker: Dockerode,
  host: Host,
  signal: AbortSignal,
): Promise<Result<DaemonCapabilities, string>> {
  const capabilities = await bestCapabilities(docker, host.directory);
  let image = await anyImage(docker);
  for (;;) {
    const tried = await tryFallbacks({ docker, host, image, capabilities, signal });
    if (tried.ok) return tried;
    // The borrowed image may have been removed meanwhile, which says nothing about the daemon.
    const next = await anyImage(docker);
    if (next === image) return tried;
    image = next;
  }
}

async function tryFallbacks(trial: Trial): Promise<Result<DaemonCapabilities, string>> {
  const best = trial.capabilities;
  const maskedPaths = await pathsToMask(trial);
  const first = { ...best, maskedPaths };
  const rejection = await tryCapabilities({ ...trial, capabilities: first });
  if (rejection === null) return ok(first);
  const starts = async (capabilities: DaemonCapabilities): Promise<boolean> =>
    (await tryCapabilities({ ...trial, capabilities })) === null;
  // Decided by itself, because it would double the candidates.
  const raisesOpenFiles = await starts({ ...best, limits: [], hostsFile: null });
  const candidates = (maskedPaths === null ? [best] : [first, best]).flatMap(driverFallback);
  for (const candidate of candidates.slice(raisesOpenFiles ? 1 : 0)) {
    const capabilities = { ...candidate, raisesOpenFiles };
    if (await starts(capabilities)) return ok(capabilities);
  }
  return err(`cannot start a test container: ${rejection}`);
}

/** A rootless daemon often cannot limit CPU, and a remote daemon cannot see our files. */
const driverFallback = (best: DaemonCapabilities): readonly DaemonCapabilities[] => [
  best,
  { ...best, limits: withoutCpu(best) },
  { ...best, hostsFile: null },
  { ...best, limits: withoutCpu(best), hostsFile: null },
  { ...best, limits: [] },
  { ...best, limits: [], hostsFile: null },
];

const withoutCpu = ({ limits }: DaemonCapabilities): DaemonCapabilities["limits"] =>
  limits.filter((limit) => limit !== "cpu");

async function bestCapabilities(docker: Dockerode, directory: string): Promise<DaemonCapabilities> {
  const [best, info] = await Promise.all([engineCapabilities(docker, directory), docker.info()]);
  const { CgroupDriver: cgroupDriver, SecurityOptions: security }: DaemonInfo = info;
  // A rootless daemon without cgroups accepts every limit, and ignores it.
  const limits = cgroupDriver === "none" ? [] : best.limits;
  const hasSelinux = security?.some((option) => option.includes("name=selinux")) ?? false;
  // A confined container could not read our hosts file, so the daemon has to make its own.
  return { ...best, limits, hasSelinux, hostsFile: hasSelinux ? null : best.hostsFile };
}

async function engineCapabilities(
  docker: Dockerode,
  directory: string,
): Promise<DaemonCapabilities> {
  const hostsFile = join(directory, HOSTS_FILE);
  writeFileSync(hostsFile, HOSTS);
  // The task's user must be able to read it, regardless of the umask.
  chmodSync(hostsFile, 0o644);
  const version: { Components?: { Name: string }[] } = await docker.version();
  const isPodman = version.Components?.some(({ Name: name }) => name === "Podman Engine") === true;
  if (!isPodman) return dockerCapabilities(hostsFile);
  const seccomp = join(directory, "seccomp.json");
  const seccompWithoutSetUid = join(directory, "seccomp-without-set-uid.json");
  writeFileSync(seccomp, dockerSeccompProfile());
  writeFileSync(seccompWithoutSetUid, dockerSeccompProfile(SET_UID_RULES));
  return podmanCapabilities({ seccomp, seccompWithoutSetUid }, hostsFile);
}

/** Any image works, because nothing in it is run. A daemon without images gets an empty one. */
export async function anyImage(docker: Dockerode): Promise<string> {
  // The oldest: a container blocks the removal of its image, and builds remove new ones.
  const oldest = (await docker.listImages()).at(-1);
  return oldest?.Id ?? emptyImage(docker);
}

type Trial = {
  readonly docker: Dockerode;
  readonly host: Host;
  readonly image: string;
  readonly capabilities: DaemonCapabilities;
  readonly signal: AbortSignal;
};

/** A list replaces the daemon's default, which only a created container reveals. */
async function pathsToMask(
  trial: Trial,
  onCreated?: (container: Dockerode.Container) => Promise<unknown>,
): Promise<readonly string[] | null> {
  const { docker, capabilities, signal } = trial;
  const options = trialOptions({
    ...trial,
    capabilities: { ...capabilities, limits: [], hostsFile: null },
  });
  try {
    const defaults = await withTrial(trial, options, async (container) => {
      await onCreated?.(container);
      return (await container.inspect({ abortSignal: signal })).HostConfig.MaskedPaths;
    });
    return defaults?.length ? [...defaults, ...INIT_MEMORY_FILES] : null;
  } catch (error) {
    if (signal.aborted || error instanceof ContainerRemoved) throw error;
    // The trials that follow report the cause.
    return null;
  } finally {
    await discardQuietly(docker.getContainer(options.name));
  }
}

function trialOptions({ host, image, capabilities }: Trial): TrialOptions {
  const launch = trialLaunch(host.directory, image);
  const defaults = { name: image, id: image, user: "", workdir: "", env: [] };
  const options = containerOptions({
    hostKey: host.hostKey,
    launch,
    image: defaults,
    capabilities,
  });
  return { ...options, name: `nl-trial-${host.hostKey}`, Labels: trialLabels(host) };
}

export const trialLabels = (host: Host): Record<string, string> => ({
  "nl.trial": host.hostKey,
  "nl.node": nodeKeyOf(host.directory),
});

function withTrial<T>(
  trial: Trial,
  options: TrialOptions,
  use: (container: Dockerode.Container) => Promise<T>,
): Promise<T> {
  return despitePruning(trial.signal, async () => {
    const container = await createTrial(trial, options);
    return beforeStart(container, use(container), trial.signal);
  });
}

/** Waits for the name, which a busy daemon frees long after the removal of the previous trial. */
async function createTrial(
  { docker, signal }: Trial,
  options: TrialOptions,
): Promise<Dockerode.Container> {
  for (;;) {
    await unlessAborted(signal, discard(docker.getContainer(options.name)));
    try {
      return await createContainer(docker, options, signal);
    } catch (error) {
      if (httpStatus(error) !== CONFLICT) throw error;
      await Bun.sleep(CONFLICT_PAUSE_MILLIS);
    }
  }
}

/** Returns null if the container started with everything that was requested. */
async function tryCapabilities(trial: Trial): Promise<string | null> {
  const { docker, signal } = trial;
  const options = trialOptions(trial);
  try {
    return await withTrial(trial, options, async (container) => {
      const weaknesses = unenforcedLimits(
        await container.inspect({ abortSignal: signal }),
        options,
      );
      if (weaknesses.length > 0)
        return `it does not enforce the requested isolation: ${weaknesses.join(", ")}`;
      await container.start({ abortSignal: signal });
      return null;
    });
  } catch (error) {
    if (signal.aborted || error instanceof ContainerRemoved) throw error;
    return errorText(error);
  } finally {
    await discardQuietly(docker.getContainer(options.name));
  }
}

/** The program does not exist. The container's init reports that, which proves that it started. */
const trialLaunch = (directory: string, image: string): TaskLaunch => ({
  attemptId: "trialtrial00.1" as AttemptId,
  fence: 0,
  clusterId: "",
  directory,
  env: {},
  spec: {
    ...SPEC_DEFAULTS,
    name: "",
    entrypoint: ["/nl-trial"],
    command: [],
    image,
    env: {},
    labels: {},
  },
  onOutput: () => undefined,
  ...EMPTY_SANDBOX,
});
