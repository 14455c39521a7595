import { existsSync } from "node:fs";
import { join, posix } from "node:path";
import { mapping } from "../../engine/documents/flows/each-job.ts";
import { cleanLine } from "../../engine/lib/text/clean-text.ts";
import { WORK_DIRECTORY } from "../../engine/model/files/artifact-paths.ts";
import type { Listing } from "./directory-files.ts";

export type UploadedDirectory = Pick<Listing, "names" | "ignored"> & { readonly path: string };

const VENV_FILE = "pyvenv.cfg";
const CREATES_VENV = /-m\s*venv\b|\bvirtualenv\s|\buv\s+(?:venv|sync|run)\b|\b(?:poetry|pdm)\s/;
const TOP = new RegExp(`^(?:${WORK_DIRECTORY}|\\$PWD|\\$\\{PWD\\})/`);

/**
 * A hint if the job names a virtual environment that an ignore rule keeps out of its upload.
 * `job` is a spec, or the fields of a job file.
 */
export function ignoredHint(
  { path, ignored }: UploadedDirectory,
  job: Readonly<Record<string, unknown>>,
): string | null {
  const command = [job["run"] ?? job["command"] ?? []].flat().map(String);
  const paths = [...command, ...Object.values(mapping(job["env"])).map(String)]
    .flatMap((text) => text.match(/[^\s"'`;&|()<>=:]+/g) ?? [])
    .map((word) => posix.normalize(word.replace(TOP, "")));
  // uv and Python 3.13 put a .gitignore into the environment, which then ignores its own files.
  const venv = ignored
    .map((name) => (posix.basename(name) === VENV_FILE ? posix.dirname(name) : name))
    .find(
      (name) =>
        paths.some((one) => one.startsWith(`${name}/`)) && existsSync(join(path, name, VENV_FILE)),
    );
  if (venv === undefined || CREATES_VENV.test(command.join(" "))) return null;
  const remedy = "build it on the node with uv (nl help python), or use --here";
  return `the upload leaves out the ignored virtual environment ${cleanLine(venv)}: ${remedy}`;
}
