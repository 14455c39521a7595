import { chmodSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Readable } from "node:stream";
import type Dockerode from "dockerode";
import { err, ok, type Result } from "../../../lib/result.ts";
import type { AttemptId } from "../../../model/ids.ts";
import { SPEC_DEFAULTS } from "../../../model/job-fields/spec-defaults.ts";
import { EMPTY_SANDBOX, type TaskLaunch } from "../task-driver.ts";
import { type DaemonCapabilities, dockerCapabilities, podmanCapabilities } from "./capabilities.ts";
import { containerOptions } from "./container.ts";
import { createContainer, discardQuietly } from "./create.ts";
import { textOf } from "./failure.ts";
import { dockerSeccompProfile } from "./seccomp.ts";
import { unenforcedLimits } from "./unenforced-limits.ts";

const HOSTS = "127.0.0.1\tlocalhost\n::1\tlocalhost ip6-localhost ip6-loopback\n";
const EMPTY_IMAGE = "nl-trial:empty";
/** The end of a tar. */
const EMPTY_TAR = Buffer.alloc(1024);

type Host = { readonly hostKey: string; readonly directory: string };

/**
 * Finds out how this daemon wants to be asked and what it can limit, by containers that are made
 * as those of tasks. The first that starts counts; when none does, the first refusal is told.
 */
export async function probeDaemon(
  docker: Dockerode,
  host: Host,
  signal: AbortSignal,
): Promise<Result<DaemonCapabilities, string>> {
  const best = await bestCapabilities(docker, host.directory);
  const image = await anyImage(docker);
  let rejection = "";
  for (const capabilities of driverFallback(best)) {
    const fault = await tryCapabilities({ docker, host, image, capabilities, signal });
    if (fault === null) return ok(capabilities);
    rejection ||= fault;
  }
  return err(`cannot start a test container: ${rejection}`);
}

/** A rootless daemon often may not limit the cpu; one on another machine does not see our files. */
const driverFallback = (best: DaemonCapabilities): readonly DaemonCapabilities[] => [
  best,
  { ...best, limits: ["memory", "pids"] },
  { ...best, hostsFile: null },
  { ...best, limits: ["memory", "pids"], hostsFile: null },
  { ...best, limits: [], hostsFile: null },
];

async function bestCapabilities(docker: Dockerode, directory: string): Promise<DaemonCapabilities> {
  const hostsFile = join(directory, "hosts");
  writeFileSync(hostsFile, HOSTS);
  // Whatever the umask: the task's user reads it.
  chmodSync(hostsFile, 0o644);
  const version: { Components?: { Name: string }[] } = await docker.version();
  const isPodman = version.Components?.some(({ Name: name }) => name === "Podman Engine") === true;
  if (!isPodman) return dockerCapabilities(hostsFile);
  const seccompFile = join(directory, "seccomp.json");
  writeFileSync(seccompFile, dockerSeccompProfile());
  return podmanCapabilities(seccompFile, hostsFile);
}

/** Any will do, as nothing of it is run; a daemon without images gets an empty one. */
async function anyImage(docker: Dockerode): Promise<string> {
  const [first] = await docker.listImages();
  if (first !== undefined) return first.Id;
  const [repo, tag] = EMPTY_IMAGE.split(":");
  const answer = await docker.importImage(Readable.from([EMPTY_TAR]), { repo, tag });
  for await (const _ of answer);
  return EMPTY_IMAGE;
}

type Trial = {
  readonly docker: Dockerode;
  readonly host: Host;
  readonly image: string;
  readonly capabilities: DaemonCapabilities;
  readonly signal: AbortSignal;
};

/** Null: it started, with all that was asked for. */
async function tryCapabilities(trial: Trial): Promise<string | null> {
  const { docker, host, image, capabilities, signal } = trial;
  const name = `nl-trial-${host.hostKey}`;
  const launch = trialLaunch(host.directory, image);
  const ofImage = { name: image, id: image, user: "", workdir: "", env: [] };
  const plan = { hostKey: host.hostKey, launch, image: ofImage, capabilities };
  // Without the labels of a task: a sweep must not take it away.
  const options = { ...containerOptions(plan), name, Labels: { "nl.trial": host.hostKey } };
  await discardQuietly(docker.getContainer(name));
  try {
    const container = await createContainer(docker, options, signal);
    const weaknesses = unenforcedLimits(await container.inspect({ abortSignal: signal }), options);
    if (weaknesses.length > 0)
      return `it does not enforce the requested isolation: ${weaknesses.join(", ")}`;
    await container.start({ abortSignal: signal });
    return null;
  } catch (error) {
    if (signal.aborted) throw error;
    return textOf(error);
  } finally {
    await discardQuietly(docker.getContainer(name));
  }
}

/** Its command is missing, which the container's init says once it runs: so the start has worked. */
const trialLaunch = (directory: string, image: string): TaskLaunch => ({
  attemptId: "trialtrial00.1" as AttemptId,
  fence: 0,
  clusterId: "",
  directory,
  env: {},
  spec: { ...SPEC_DEFAULTS, name: "", command: ["/nl-trial"], image, env: {}, labels: {} },
  onOutput: () => undefined,
  ...EMPTY_SANDBOX,
});
