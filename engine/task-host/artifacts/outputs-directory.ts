import { chmodSync, chownSync, lstatSync, mkdirSync } from "node:fs";
import { dirname, join } from "node:path";
import { assert } from "../../lib/assert.ts";
import { err, ok, orNull, type Result, succeeds } from "../../lib/result.ts";
import { OUTPUTS_NAME, outputsPath, resultName } from "../../model/files/artifact-paths.ts";
import { type JobSpec, STDOUT_RESULT } from "../../model/job-spec.ts";
import { measureFileSystem } from "../../storage/disk/free-space.ts";
import { type FoundEntry, type Ids, JobDirectory } from "../files/job-directory.ts";
import { artifactDirectories } from "./artifact-directories.ts";
import type { ArtifactFile } from "./artifact-index.ts";

/** `$NL_OUTPUTS` on the host. Each `directory` here is the one that has the task's files. */

/** A write can fail for lack of space although a few blocks are free. */
const FULL_BYTES = 256 * 1024;

/**
 * Creates the empty directory, after all other files of the task, and returns its path. The
 * directories above it keep other users out.
 */
export function createOutputs(
  spec: JobSpec,
  directory: string,
  owner: Ids,
): Result<string, string> {
  const path = outputsSource(spec, directory);
  if (lstatSync(path, { throwIfNoEntry: false }) !== undefined) {
    return err(`outputs: the job's files contain ${outputsPath(spec)}: rename that`);
  }
  // A job with `here` owns the parent too, so that it can remove the directory and create it again.
  const own = spec.here === "" ? [path] : [dirname(path), path];
  for (const one of own) {
    mkdirSync(one, { recursive: true, mode: 0o700 });
    if (process.getuid?.() === 0) chownSync(one, owner.uid, owner.gid);
  }
  // Only its image knows the id of a container's user.
  chmodSync(path, spec.here === "" ? 0o777 : 0o755);
  return ok(path);
}

/**
 * Why the directory of a finished task cannot stand for its work, or null. A script can ignore a
 * failed write and exit with 0, so the files on a full disk do not count as complete.
 */
export function outputsDamage(spec: JobSpec, directory: string): string | null {
  const path = outputsSource(spec, directory);
  succeeds(() => chmodSync(dirname(path), 0o700));
  if (!isDirectory(path))
    return "outputs: $NL_OUTPUTS is no longer a directory: write files into it";
  const space = measureFileSystem(path);
  if (space === null || (space.freeBytes >= FULL_BYTES && space.freeInodes > 0)) return null;
  const disk = spec.here === "" ? "the node's disk" : `the disk of ${dirname(directory)}`;
  return `outputs: no space is left for $NL_OUTPUTS, so its files may be incomplete: free space on ${disk}`;
}

/** Lists nothing if the job has removed or replaced the directory. */
export async function* outputsEntries(
  spec: JobSpec,
  directory: string,
  entriesMax: number,
): AsyncGenerator<FoundEntry> {
  const path = outputsSource(spec, directory);
  if (!isDirectory(path)) return;
  using outputs = JobDirectory.open(path);
  // The job may have changed its mode.
  outputs.makeWritable();
  yield* outputs.files(entriesMax);
}

/** Why a job with these `files` fails although it exited with 0, or null. */
export function missingOutputs(spec: JobSpec, files: readonly ArtifactFile[]): string | null {
  const printed = spec.result === STDOUT_RESULT ? resultName(spec) : null;
  const hasData = files.some(({ path, sizeBytes }) => sizeBytes > 0 && path !== printed);
  return spec.outputs !== "required" || hasData
    ? null
    : "outputs: $NL_OUTPUTS has no file with data: write the files there, or set outputs: optional";
}

function outputsSource(spec: JobSpec, directory: string): string {
  const [parent] = artifactDirectories(spec, directory);
  assert(parent !== undefined, "no volume covers the outputs of a valid job");
  return join(parent.source, OUTPUTS_NAME);
}

const isDirectory = (path: string): boolean =>
  orNull(() => lstatSync(path))?.isDirectory() === true;
