import { artifactPath, artifactPattern } from "../../model/artifact-paths.ts";
import { type JobSpec, SPEC_FILES_BYTES_MAX, type Volume } from "../../model/job-spec.ts";
import { hasIdOutOfRange, USER_ID_MAX } from "../../model/user-ids.ts";
import { tooMany } from "./field-rules.ts";
import { type SpecError, specError } from "./spec-error.ts";

/** What a spec may say about the place that its job finds: directories, files, user, network. */

const FILES_MAX = 64;
const LIST_MAX = 64;
const PATH_LENGTH_MAX = 1_024;

const USER = /^[A-Za-z0-9_][A-Za-z0-9_.-]{0,31}(?::[A-Za-z0-9_][A-Za-z0-9_.-]{0,31})?$/;
const SECRET = /^[a-z0-9](?:[a-z0-9_.-]{0,61}[a-z0-9])?$/;
const VARIABLE = /^[A-Za-z_][A-Za-z0-9_]{0,127}$/;
const BASE64 = /^(?:[A-Za-z0-9+/]{4})*(?:[A-Za-z0-9+/]{2}==|[A-Za-z0-9+/]{3}=)?$/;

export const isSecretName = (text: string): boolean => SECRET.test(text);

type Rule = (spec: JobSpec) => SpecError | null;

export const SANDBOX_RULES: readonly Rule[] = [
  checkWorkdir,
  checkUser,
  checkStdin,
  checkFiles,
  checkVolumes,
  checkSecrets,
  checkArtifacts,
  checkResult,
  checkDevices,
  ({ require }) => nodeLabelError("require", require),
  ({ prefer }) => nodeLabelError("prefer", prefer),
];

/** `KEY=VALUE`, or `KEY` with whatever value. */
const NODE_LABEL = /^[A-Za-z0-9](?:[A-Za-z0-9_./-]{0,61}[A-Za-z0-9])?(?:=[!-~]{1,255})?$/;

export function nodeLabelError(field: string, labels: readonly string[]): SpecError | null {
  if (labels.length > LIST_MAX) return tooMany(field, LIST_MAX);
  const wrong = labels.find((label) => !NODE_LABEL.test(label));
  return wrong === undefined
    ? null
    : specError(field, `"${wrong}" is not a label of a node`, `${field}: {gpu: a100}`);
}

/** An absolute path that stays where it says. */
function pathError(path: string): string | null {
  if (!path.startsWith("/")) return "must be an absolute path";
  if (path.length > PATH_LENGTH_MAX) return `is longer than ${PATH_LENGTH_MAX} characters`;
  // biome-ignore lint/suspicious/noControlCharactersInRegex: they are what is looked for.
  if (/[\u0000-\u001f\u007f]/.test(path)) return "contains a control character";
  return path.split("/").includes("..") ? "must not go up with .." : null;
}

function checkWorkdir({ workdir }: JobSpec): SpecError | null {
  const fault = workdir === "" ? null : pathError(workdir);
  return fault === null ? null : specError("workdir", fault, "workdir: /work");
}

function checkUser({ user }: JobSpec): SpecError | null {
  if (hasIdOutOfRange(user)) {
    return specError("user", `ids must be from 0 to ${USER_ID_MAX}`, "user: 1000:1000");
  }
  return user === "" || USER.test(user)
    ? null
    : specError("user", "is not a user", "user: 1000, 1000:1000, or a name of the image");
}

function checkStdin({ stdin, interactive, retries }: JobSpec): SpecError | null {
  if (!BASE64.test(stdin)) return specError("stdin", "is not base64");
  if (interactive && stdin !== "") {
    return specError("stdin", "stands beside a streamed input", "keep one of --stdin and -i");
  }
  return interactive && retries.count > 0
    ? specError(
        "retries",
        "a streamed input comes only once",
        "--stdin FILE for what may run again",
      )
    : null;
}

function checkFiles({ files, stdin }: JobSpec): SpecError | null {
  if (files.length > FILES_MAX) return tooMany("files", FILES_MAX, "--upload DIR");
  let bytes = (stdin.length * 3) / 4;
  const seen = new Set<string>();
  for (const { path, content } of files) {
    const fault = pathError(path) ?? (path.endsWith("/") ? "names a directory" : null);
    if (fault !== null) return specError(`files.${path}`, fault, "files: {/work/a.txt: text}");
    if (seen.has(path)) return specError(`files.${path}`, "is there twice");
    if (!BASE64.test(content)) return specError(`files.${path}`, "is not base64");
    seen.add(path);
    bytes += (content.length * 3) / 4;
  }
  return bytes > SPEC_FILES_BYTES_MAX + 2 * (files.length + 1)
    ? specError("files", "are over 64 KiB together with stdin", "--upload DIR takes more")
    : null;
}

function checkVolumes({ volumes, upload }: JobSpec): SpecError | null {
  if (volumes.length > LIST_MAX) return tooMany("volumes", LIST_MAX);
  const seen = new Set(upload === "" ? [] : ["/work"]);
  for (const volume of volumes) {
    const fault = volumeError(volume);
    if (fault !== null) return specError("volumes", fault, "/srv/data:/data:ro");
    if (seen.has(volume.target)) {
      return specError("volumes", `something else has the target ${volume.target}, too`);
    }
    seen.add(volume.target);
  }
  return null;
}

function volumeError({ source, target }: Volume): string | null {
  const isNamed = /^[A-Za-z0-9][A-Za-z0-9_.-]{0,62}$/.test(source);
  const sourceFault = isNamed ? null : pathError(source);
  if (sourceFault !== null) return `the source ${source} ${sourceFault}`;
  const targetFault = target === "/" ? "is the whole root" : pathError(target);
  return targetFault === null ? null : `the target ${target} ${targetFault}`;
}

function checkSecrets({ secrets, env }: JobSpec): SpecError | null {
  if (secrets.length > LIST_MAX) return tooMany("secrets", LIST_MAX);
  for (const { name, variable } of secrets) {
    if (!isSecretName(name)) {
      return specError("secrets", `"${name}" is not the name of a secret`, "a-z 0-9 _ . -");
    }
    if (variable === "") continue;
    if (!VARIABLE.test(variable)) {
      return specError("secrets", `"${variable}" is not a variable name`, "db-password:PGPASSWORD");
    }
    if (Object.hasOwn(env, variable)) {
      return specError("secrets", `${variable} is in env as well`, "keep one of them");
    }
  }
  return null;
}

function checkResult({ result, workdir }: JobSpec): SpecError | null {
  if (result === "") return null;
  const isFile = !/[*?[\]{}]/.test(result) && !result.endsWith("/") && faultOf(result) === null;
  const isKept = isFile && artifactPath(artifactPattern(result, workdir)) !== null;
  if (isKept) return null;
  return specError("result", "must be a file below /work or /tmp", "result: /work/summary.json");
}

function checkArtifacts({ artifacts, workdir }: JobSpec): SpecError | null {
  for (const glob of artifacts) {
    const fault = faultOf(glob);
    if (fault !== null)
      return specError("artifacts", `"${glob}" ${fault}`, "artifacts: [out/*.csv]");
    if (artifactPath(artifactPattern(glob, workdir)) !== null) continue;
    const from = glob.startsWith("/") || workdir === "" ? "" : ` in ${workdir}`;
    const why = "is not below /work or /tmp, where a job leaves its artifacts";
    return specError("artifacts", `"${glob}"${from} ${why}`, "artifacts: [/work/out/*.csv]");
  }
  return null;
}

const faultOf = (path: string): string | null =>
  path === "" ? "is empty" : pathError(path.startsWith("/") ? path : `/${path}`);

function checkDevices({ devices }: JobSpec): SpecError | null {
  for (const device of devices) {
    const fault = device.startsWith("/dev/") ? pathError(device) : "is not below /dev";
    if (fault !== null) return specError("devices", `${device} ${fault}`, "devices: [/dev/fuse]");
  }
  return null;
}
