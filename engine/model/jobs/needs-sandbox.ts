import {
  artifactPattern,
  isInWork,
  mentionsWork,
  startDirectory,
  usesWork,
} from "../files/artifact-paths.ts";
import type { JobSpec } from "../job-spec.ts";

/** Why the files of a job cannot be provided without mounts, with the remedy; otherwise null. */
export function needsSandbox(spec: JobSpec): string | null {
  const found = mountObstacle(spec) ?? (usesWork(spec) ? workObstacle(spec) : null);
  if (found === null) return null;
  const [field, why, remedy] = found;
  return `${field}: a job without a sandbox ${why}: ${remedy}, or ${sandboxRemedy(spec)}`;
}

/** Describes an option, other than files and the user, that needs a sandbox; otherwise null. */
export function sandboxOption(spec: JobSpec): string | null {
  if (spec.network === "bridge") return "a job without a sandbox always uses the host network";
  if (spec.tmpBytes > 0) return "a job without a sandbox has no private /tmp";
  if (spec.shmBytes > 0) return "a job without a sandbox has no private /dev/shm";
  return spec.devices.length > 0 ? "devices are available only in containers" : null;
}

/** Names no driver, because the node may not have it. */
export const sandboxRemedy = ({ driver }: JobSpec): string =>
  driver === "plain"
    ? "remove --driver plain"
    : "run nl doctor on the node to see why it has no sandbox";

type Obstacle = readonly [field: string, why: string, remedy: string];

function mountObstacle(spec: JobSpec): Obstacle | null {
  if (spec.volumes.length > 0) return ["volumes", "cannot mount directories", "use --here"];
  const secret = spec.secrets.find(({ variable }) => variable === "");
  if (secret) return ["secrets", "has no /run/secrets", `use --secret ${secret.name}:VARIABLE`];
  const glob = spec.artifacts.find((one) => !isInWork(artifactPattern(one, spec.workdir)));
  if (glob !== undefined) {
    const field = glob === spec.result ? "result" : "artifacts";
    return [field, `has no private /tmp for ${glob}`, "write it in the directory where jobs start"];
  }
  const file = spec.files.find(({ path }) => !(usesWork(spec) && isInWork(path)));
  return file ? ["files", `cannot mount ${file.path}`, "send it with --upload"] : null;
}

function workObstacle(spec: JobSpec): Obstacle | null {
  if (!isInWork(startDirectory(spec))) {
    return ["workdir", "must start in the directory that has its files", "remove workdir"];
  }
  // The node may have a /work of its own, which only a job that chose this driver can mean.
  if (spec.driver === "plain") return null;
  const why = "has its files in its working directory, not in /work";
  if ([...spec.entrypoint, ...spec.command].some(mentionsWork)) {
    return ["command", why, "use relative paths"];
  }
  const [name] =
    Object.entries(spec.env).find(([key, text]) => !key.startsWith("NL_") && mentionsWork(text)) ??
    [];
  return name === undefined ? null : [`env.${name}`, why, "use relative paths"];
}
