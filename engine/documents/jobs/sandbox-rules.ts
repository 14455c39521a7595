import { artifactPath, artifactPattern } from "../../model/files/artifact-paths.ts";
import {
  type JobSpec,
  SPEC_FILES_BYTES_MAX,
  STDOUT_RESULT,
  type Volume,
} from "../../model/job-spec.ts";
import { conflictingLabels } from "../../model/jobs/constraints.ts";
import { hasIdOutOfRange, USER_ID_MAX } from "../../model/users/user-ids.ts";
import { tooMany } from "./field-rules.ts";
import { checkOutputs } from "./outputs-rules.ts";
import { type SpecError, specError } from "./spec-error.ts";

/** Validation of a job's sandbox: directories, files, user and devices. */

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
  checkOutputs,
  checkArtifacts,
  checkResult,
  checkDevices,
  ({ require }) => nodeLabelError("require", require),
  checkRequiredValues,
  ({ prefer }) => nodeLabelError("prefer", prefer),
];

/** `KEY=VALUE`, or `KEY` for any value. */
const NODE_LABEL = /^[A-Za-z0-9](?:[A-Za-z0-9_./-]{0,61}[A-Za-z0-9])?(?:=[!-~]{1,255})?$/;

export function nodeLabelError(field: string, labels: readonly string[]): SpecError | null {
  if (labels.length > LIST_MAX) return tooMany(field, LIST_MAX);
  const wrong = labels.find((label) => !NODE_LABEL.test(label));
  return wrong === undefined
    ? null
    : specError(field, `"${wrong}" is not a valid node label`, `${field}: {gpu: a100}`);
}

function checkRequiredValues({ require }: JobSpec): SpecError | null {
  const conflict = require.length < 2 ? null : conflictingLabels(require);
  if (conflict === null) return null;
  const hint = "keep one of them, or give the nodes a common label";
  return specError("require", `no node can have both ${conflict.join(" and ")}`, hint);
}

/** Requires an absolute path without `..`. */
export function pathError(path: string): string | null {
  if (!path.startsWith("/")) return "must be an absolute path";
  if (path.length > PATH_LENGTH_MAX) return `is longer than ${PATH_LENGTH_MAX} characters`;
  // biome-ignore lint/suspicious/noControlCharactersInRegex: the check is for control characters.
  if (/[\u0000-\u001f\u007f]/.test(path)) return "contains a control character";
  return path.split("/").includes("..") ? "must not contain .." : null;
}

function checkWorkdir({ workdir }: JobSpec): SpecError | null {
  const error = workdir === "" ? null : pathError(workdir);
  return error === null ? null : specError("workdir", error, "workdir: /work");
}

function checkUser({ user }: JobSpec): SpecError | null {
  if (hasIdOutOfRange(user)) {
    return specError("user", `ids must be from 0 to ${USER_ID_MAX}`, "user: 1000:1000");
  }
  return user === "" || USER.test(user)
    ? null
    : specError(
        "user",
        "is not a valid user",
        "user: 1000, 1000:1000, or a user name in the image",
      );
}

function checkStdin({ stdin, interactive, retries }: JobSpec): SpecError | null {
  if (!BASE64.test(stdin)) return specError("stdin", "is not base64");
  if (interactive && stdin !== "") {
    return specError("stdin", "cannot be used with streamed input", "keep one of --stdin and -i");
  }
  return interactive && retries.count > 0
    ? specError(
        "retries",
        "cannot be used with streamed input, which can be read only once",
        "use --stdin FILE for a job with retries",
      )
    : null;
}

function checkFiles({ files, stdin }: JobSpec): SpecError | null {
  if (files.length > FILES_MAX) return tooMany("files", FILES_MAX, "--upload DIR");
  let bytes = (stdin.length * 3) / 4;
  const seen = new Set<string>();
  for (const { path, content } of files) {
    const error = pathError(path) ?? (path.endsWith("/") ? "names a directory" : null);
    if (error !== null) return specError(`files.${path}`, error, "files: {/work/a.txt: text}");
    if (seen.has(path)) return specError(`files.${path}`, "is listed twice");
    if (!BASE64.test(content)) return specError(`files.${path}`, "is not base64");
    seen.add(path);
    bytes += (content.length * 3) / 4;
  }
  return bytes > SPEC_FILES_BYTES_MAX + 2 * (files.length + 1)
    ? specError("files", "exceed 64 KiB together with stdin", "use --upload DIR for larger files")
    : null;
}

function checkVolumes({ volumes, upload }: JobSpec): SpecError | null {
  if (volumes.length > LIST_MAX) return tooMany("volumes", LIST_MAX);
  const seen = new Set(upload === "" ? [] : ["/work"]);
  for (const volume of volumes) {
    const error = volumeError(volume);
    if (error !== null) return specError("volumes", error, "/srv/data:/data:ro");
    if (seen.has(volume.target)) {
      return specError("volumes", `the target ${volume.target} is used twice`);
    }
    seen.add(volume.target);
  }
  return null;
}

function volumeError({ source, target }: Volume): string | null {
  const isNamed = /^[A-Za-z0-9][A-Za-z0-9_.-]{0,62}$/.test(source);
  const sourceError = isNamed ? null : pathError(source);
  if (sourceError !== null) return `the source ${source} ${sourceError}`;
  const targetError = target === "/" ? "must not be the root directory" : pathError(target);
  return targetError === null ? null : `the target ${target} ${targetError}`;
}

function checkSecrets({ secrets, env }: JobSpec): SpecError | null {
  if (secrets.length > LIST_MAX) return tooMany("secrets", LIST_MAX);
  for (const { name, variable } of secrets) {
    if (!isSecretName(name)) {
      return specError(
        "secrets",
        `"${name}" is not a valid secret name`,
        "use a-z 0-9 _ . -, and put the variable after a colon: db-password:PGPASSWORD",
      );
    }
    if (variable === "") continue;
    if (!VARIABLE.test(variable)) {
      return specError("secrets", `"${variable}" is not a variable name`, "db-password:PGPASSWORD");
    }
    if (Object.hasOwn(env, variable)) {
      return specError("secrets", `${variable} is also set in env`, "keep one of them");
    }
  }
  return null;
}

function checkResult({ result, resultFormat, workdir, outputs }: JobSpec): SpecError | null {
  if (result === STDOUT_RESULT) return null;
  if (resultFormat !== "json") return specError("result.format", "requires from: stdout");
  if (result === "") return null;
  const isFile =
    !/[*?[\]{}]/.test(result) && !result.endsWith("/") && relativePathError(result) === null;
  if (outputs)
    return isFile
      ? null
      : specError("result", "must be a file in $NL_OUTPUTS", "result: summary.json");
  const isKept = isFile && artifactPath(artifactPattern(result, workdir)) !== null;
  if (isKept) return null;
  return specError("result", "must be a file under /work or /tmp", "result: /work/summary.json");
}

function checkArtifacts({ artifacts, workdir }: JobSpec): SpecError | null {
  for (const glob of artifacts) {
    const error = relativePathError(glob);
    if (error !== null)
      return specError("artifacts", `"${glob}" ${error}`, "artifacts: [out/*.csv]");
    if (artifactPath(artifactPattern(glob, workdir)) !== null) continue;
    const from = glob.startsWith("/") || workdir === "" ? "" : ` in ${workdir}`;
    const why = "is not under /work or /tmp, the directories that artifacts are collected from";
    return specError("artifacts", `"${glob}"${from} ${why}`, "artifacts: [/work/out/*.csv]");
  }
  return null;
}

const relativePathError = (path: string): string | null =>
  path === "" ? "is empty" : pathError(path.startsWith("/") ? path : `/${path}`);

function checkDevices({ devices }: JobSpec): SpecError | null {
  for (const device of devices) {
    const error = device.startsWith("/dev/") ? pathError(device) : "is not under /dev";
    if (error !== null) return specError("devices", `${device} ${error}`, "devices: [/dev/fuse]");
  }
  return null;
}
