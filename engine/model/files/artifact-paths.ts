import { type JobSpec, STDOUT_RESULT } from "../job-spec.ts";
import { keepsFiles } from "./outputs.ts";
import { plainPath } from "./plain-path.ts";

/** Where a job finds its uploaded directory and leaves its artifacts. */
export const WORK_DIRECTORY = "/work";

/** Artifacts are collected from these. For a job with artifacts they are on the node's disk. */
const ARTIFACT_ROOTS = [WORK_DIRECTORY, "/tmp"] as const;
export type ArtifactPath = (typeof ARTIFACT_ROOTS)[number];

/** `$NL_INPUTS` in a sandbox. */
export const INPUTS_MOUNT = "/run/nl-inputs";

/** `$NL_INPUTS` without dependencies. Unlike an empty value, it never turns a path into one below /. */
export const NO_INPUTS = "/dev/null/this-job-has-no-inputs";

export const OUTPUTS_NAME = ".nl-outputs";

/**
 * The mount that has `$NL_OUTPUTS` in a sandbox. One of its own prevents the reuse of sandboxes, but
 * a job that searches its upload must not find its own files. In a task, inputs count as an upload.
 */
export function outputsMount({ volumes, upload }: JobSpec): string {
  const isWorkTaken = volumes.some(({ target }) => plainPath(target) === WORK_DIRECTORY);
  return isWorkTaken || upload !== "" ? "/run/nl-task" : WORK_DIRECTORY;
}

export const outputsPath = (spec: JobSpec): string => `${outputsMount(spec)}/${OUTPUTS_NAME}`;

/** Where a job leaves its files in a sandbox, which decides the directories that it needs. */
const sandboxPatterns = (spec: JobSpec): readonly string[] =>
  spec.outputs ? [outputsPath(spec)] : spec.artifacts;

/**
 * The job's working directory. Empty if the image decides it, or it does not matter. An image may
 * have its own working directory and still write to /work, with absolute artifact paths.
 */
export function startDirectory(spec: JobSpec): string {
  const { workdir, image, upload } = spec;
  const isHere = (glob: string): boolean =>
    !glob.startsWith("/") || (image === "" && artifactPath(plainPath(glob)) === WORK_DIRECTORY);
  return workdir === "" && (upload !== "" || sandboxPatterns(spec).some(isHere))
    ? WORK_DIRECTORY
    : workdir;
}

/** Whether an absolute path is /work or lies below it. */
export const isInWork = (path: string): boolean =>
  `${plainPath(path)}/`.startsWith(`${WORK_DIRECTORY}/`);

/** Whether the job has a /work for its upload or its artifacts. */
export const usesWork = (spec: JobSpec): boolean =>
  spec.upload !== "" ||
  sandboxPatterns(spec).some((glob) => isInWork(artifactPattern(glob, spec.workdir)));

/** Whether a command or a message contains an absolute path that starts with /work. */
export const mentionsWork = (text: string): boolean =>
  /(?:^|[\s=:,;<>|&([])["'‘]?\/work(?![\w.-])/.test(text);

/** Makes a pattern absolute, resolving it against the job's working directory. */
export const artifactPattern = (glob: string, workdir: string): string =>
  plainPath(glob.startsWith("/") ? glob : `${workdir || WORK_DIRECTORY}/${glob}`);

/** Returns null if a job cannot leave artifacts at that path. */
export const artifactPath = (pattern: string): ArtifactPath | null =>
  ARTIFACT_ROOTS.find((root) => pattern.startsWith(`${root}/`)) ?? null;

/** A pattern for a whole artifact directory, such as `.`, is stored as one for its contents. */
export function withContentsPatterns(spec: JobSpec): JobSpec {
  const isRoot = (glob: string): boolean =>
    glob !== "" && ARTIFACT_ROOTS.some((root) => root === artifactPattern(glob, spec.workdir));
  if (!spec.artifacts.some(isRoot)) return spec;
  const contents = (glob: string): string =>
    glob.startsWith("/") ? `${plainPath(glob)}/**` : "**";
  return {
    ...spec,
    artifacts: spec.artifacts.map((glob) => (isRoot(glob) ? contents(glob) : glob)),
  };
}

/** The name under which a file is stored: relative if it is below the working directory. */
export function artifactName(path: string, workdir: string): string {
  const start = `${plainPath(workdir || WORK_DIRECTORY)}/`;
  return path.startsWith(start) ? path.slice(start.length) : path;
}

/** A result from standard output is stored as JSON, under a name that no artifact can have. */
export const STDOUT_RESULT_NAME = "/stdout.json";

/** The name of the result file among the artifacts; empty if the job has no result. */
export function resultName({ result, workdir }: Pick<JobSpec, "result" | "workdir">): string {
  if (result === STDOUT_RESULT) return STDOUT_RESULT_NAME;
  return result === "" ? "" : artifactName(artifactPattern(result, workdir), workdir);
}

/** Whether the job leaves artifacts or a result. */
export const leavesFiles = (spec: JobSpec): boolean => keepsFiles(spec) || spec.result !== "";
