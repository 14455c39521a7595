import { chmodSync, chownSync, mkdirSync } from "node:fs";
import { join } from "node:path";
import { ok, type Result } from "../../lib/result.ts";
import { INPUTS_MOUNT, WORK_DIRECTORY } from "../../model/files/artifact-paths.ts";
import { INPUTS_VARIABLE, type JobSpec } from "../../model/job-spec.ts";
import type { Mount } from "../drivers/task-driver.ts";
import type { Ids } from "./job-directory.ts";
import type { Preparing } from "./prepare-sandbox.ts";
import { copyInputs } from "./unpack-inputs.ts";
import { UPLOAD_DIRECTORY } from "./unpack-upload.ts";

/** `$NL_INPUTS`, and the mounts that make it. */
export type InputsDirectory = {
  readonly variables: JobSpec["env"];
  readonly mounts: readonly Mount[];
};

const NONE: InputsDirectory = { variables: {}, mounts: [] };

/** `directory` is the task's directory. */
export const inputsCopyPath = (directory: string): string => join(directory, "inputs");

/**
 * Shows the inputs, which are in /work under these names, in a directory that has nothing else.
 * Links cannot do that: `find` skips symbolic ones, and gzip rejects a file with hard ones.
 */
export async function inputsDirectory(
  preparing: Preparing,
  { names, user }: { readonly names: readonly string[]; readonly user: Ids },
): Promise<Result<InputsDirectory, string>> {
  const { request, directory, hostDirectory, hasSandbox, mayMount } = preparing;
  if (request.spec.after.length === 0 && !request.inputs) return ok(NONE);
  if (request.spec.mergesInputs && request.spec.upload !== "") {
    const work = hasSandbox ? WORK_DIRECTORY : join(directory, UPLOAD_DIRECTORY);
    return ok({ variables: { [INPUTS_VARIABLE]: work }, mounts: [] });
  }
  if (!hasSandbox) return copied(preparing, names, user);
  const variables = { [INPUTS_VARIABLE]: INPUTS_MOUNT };
  if (names.length > 0) {
    const mounts = names.map((name) => ({
      source: join(directory, UPLOAD_DIRECTORY, name),
      target: join(INPUTS_MOUNT, name),
      readOnly: false,
    }));
    return ok({ variables, mounts });
  }
  if (!mayMount) return ok(NONE);
  // All tasks share it, so that their sandboxes can be reused.
  const source = join(hostDirectory, "no-inputs");
  if (mkdirSync(source, { recursive: true }) !== undefined) chmodSync(source, 0o755);
  return ok({ variables, mounts: [{ source, target: INPUTS_MOUNT, readOnly: true }] });
}

async function copied(
  preparing: Preparing,
  names: readonly string[],
  user: Ids,
): Promise<Result<InputsDirectory, string>> {
  const { inputs, array } = preparing.request;
  const path = inputsCopyPath(preparing.directory);
  mkdirSync(path, { recursive: true, mode: 0o700 });
  if (process.getuid?.() === 0) chownSync(path, user.uid, user.gid);
  const unpacking = { ...preparing, hash: "", user, isShared: Boolean(array) };
  const copy = inputs ? await copyInputs(unpacking, inputs, { path, names }) : ok(path);
  if (!copy.ok) return copy;
  return ok({
    variables: { [INPUTS_VARIABLE]: path },
    mounts: [{ source: path, target: INPUTS_MOUNT, readOnly: false }],
  });
}
