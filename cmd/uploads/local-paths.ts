import { existsSync, statSync } from "node:fs";
import { hostname } from "node:os";
import { basename, dirname, join, resolve } from "node:path";
import type { FieldCheck } from "../../engine/documents/checks.ts";
import type { SpecDocument } from "../../engine/documents/document-error.ts";
import { eachJob, mapping } from "../../engine/documents/flows/each-job.ts";
import { specError } from "../../engine/documents/jobs/spec-error.ts";
import { tryStat } from "../../engine/task-host/executable.ts";
import { inputName, locateError } from "../jobs/submit/locate-error.ts";

/** The paths of a file that refer to the caller's machine. */

type Fields = Readonly<Record<string, unknown>>;

type Options = {
  readonly file: string;
  readonly parts: readonly string[];
  readonly home: string | undefined;
};

/** Expands `~` in `here`, `upload` and `items_file`, unless a directory really has that name. */
export function withHomePaths(document: SpecDocument, options: Options): Promise<unknown> {
  const { file, parts, home } = options;
  const expanded = (fields: Fields, name: string, parent: readonly string[]): Fields => {
    // YAML reads a lone ~ as null.
    const path = fields[name] === null ? document.written([...parent, name]) : fields[name];
    if (typeof path !== "string" || !path.startsWith("~")) return fields;
    if (existsSync(resolve(dirname(file), path))) return fields;
    const isOwn = /^~(?:\/|$)/.test(path) && !isElsewhere(fields);
    if (isOwn && home) return { ...fields, [name]: home + path.slice(1) };
    const error = specError(name, "~ stands only for your own $HOME", "write the whole path");
    throw locateError(document, parent, { where: inputName(file), error });
  };
  const change = (job: Fields, path: readonly string[]): Fields => {
    const own = expanded(expanded(job, "here", path), "upload", path);
    const array = mapping(job["array"]);
    return "items_file" in array
      ? { ...own, array: expanded(array, "items_file", [...path, "array"]) }
      : own;
  };
  return eachJob(document.value, change, { parts });
}

const isElsewhere = ({ machine }: Fields): boolean => (machine ?? hostname()) !== hostname();

/** `here` has been resolved. An earlier step of `flow` that names the directory may create it. */
export function missingHere(job: Fields, flow: Fields): readonly FieldCheck[] {
  const { here } = job;
  if (typeof here !== "string" || here === "" || here.includes("$") || isElsewhere(job)) return [];
  const found = tryStat(here);
  if (found === null ? isDenied(here) : found.isDirectory()) return [];
  const mayCreate = ({ run, command }: Fields): boolean =>
    String(run ?? command).includes(basename(here));
  if (job["after"] && Object.values(mapping(flow["jobs"])).map(mapping).some(mayCreate)) return [];
  const remedy = "create it, or name its machine with machine: HOST";
  const sentence = `${here} ${found === null ? `does not exist; ${remedy}` : "is not a directory"}`;
  return [{ name: "missing-path", path: ["here"], sentence }];
}

/** The first program of a command, or the script that it passes to an interpreter. */
const PROGRAM =
  /^(?:(?:(?:ba)?sh|python[\d.]*|node|ruby|perl|Rscript) +([\w./-]+\.\w+)|([\w./-]+))(?=\s|$)/;
const SHELL_WORD =
  /^(?:\.|alias|case|cd|command|eval|exec|exit|export|for|if|read|set|source|time|trap|type|ulimit|umask|unset|until|wait|while)$/;

/** Whether a job, with its defaults, will find its program. `upload` is its uploaded directory. */
export function programLints(job: Fields, upload: string | null): readonly FieldCheck[] {
  const field = job["run"] === undefined ? "command" : "run";
  const line = [job[field] ?? []].flat().join(" ");
  const [, script, program = ""] = PROGRAM.exec(line.replace(/^(?:\s*#.*\n)*\s*/, "")) ?? [];
  const hasOtherFiles = ["type", "workdir", "files", "volumes", "entrypoint"].some(
    (one) => job[one],
  );
  // The first word of a script with its own interpreter need not be a program.
  if (line.startsWith("#!") && !(script ?? program).includes("/")) return [];
  if (hasOtherFiles || isElsewhere(job) || !(script ?? program)) return [];
  const sentence = programProblem(job, { upload, path: script ?? program, isRun: !script });
  return sentence === null ? [] : [{ name: "missing-path", path: [field], sentence, isLint: true }];
}

type Program = { readonly upload: string | null; readonly path: string; readonly isRun: boolean };

function programProblem(job: Fields, program: Program): string | null {
  const { upload, path, isRun } = program;
  const { here } = job;
  const isInPath = isRun && !path.includes("/");
  if (typeof here === "string") {
    return isInPath ? pathProblem(job, path, here) : fileProblem(here, program);
  }
  if (isInPath || path.startsWith("/")) return null;
  if (upload !== null) return fileProblem(upload, program);
  if (job["image"] || job["upload"]) return null;
  return `the job has no file ${path}: add upload: DIRECTORY or here: DIRECTORY`;
}

function fileProblem(directory: string, { path, isRun }: Program): string | null {
  if (!tryStat(directory)?.isDirectory()) return null;
  const found = tryStat(resolve(directory, path));
  if (found === null && isDenied(resolve(directory, path)))
    return `you lack permission to read ${resolve(directory, path)}`;
  if (found === null)
    return `${path} does not exist${path.startsWith("/") ? "" : ` in ${directory}`}`;
  const isExecutable = !isRun || (found.mode & 0o111) !== 0;
  return isExecutable ? null : `${path} is not executable: chmod +x ${join(directory, path)}`;
}

function isDenied(path: string): boolean {
  try {
    statSync(path);
    return false;
  } catch (cause) {
    return (cause as NodeJS.ErrnoException).code === "EACCES";
  }
}

function pathProblem({ env }: Fields, program: string, cwd: string): string | null {
  const { PATH } = mapping(env);
  if (typeof PATH !== "string" || SHELL_WORD.test(program)) return null;
  return Bun.which(program, { PATH, cwd }) === null ? `${program} is not in the job's PATH` : null;
}
