import { join, posix } from "node:path";
import { artifactPattern, WORK_DIRECTORY } from "../../engine/model/files/artifact-paths.ts";
import { tryReadFile } from "../../engine/storage/small-files/try-read-file.ts";
import type { UploadedDirectory } from "./ignored-hint.ts";

/** A spec, or the fields of a job file. */
type Job = Readonly<Record<string, unknown>>;

const NAMES_MAX = 3;
const DATA_FILE = /\.(?:[ct]sv|jsonl|ndjson|parquet|xlsx?|sqlite3?|np[yz]|h5)(?:\.gz)?$/i;
/** A word of a command, after the `>` or `-o` that makes it an output. */
const WORD = /(>\s*|\s(?:-o|--out(?:put)?)[\s=]+)?["']?([^\s"'`;&|()<>=:]+)/g;
const BY_PRODUCT = /(?:^|\/)(?:\.|__pycache__|node_modules)|\.(?:pyc|o)$/;
/** Programs that compare modification times, and the flags with which they do not. */
const BUILD_TOOLS = [
  { program: "make", file: /makefile$|\.mk$/i, flag: "-B", forces: /^(?:-[a-z]*B|--always-make)/ },
  { program: "snakemake", file: /snakefile$|\.smk$/i, flag: "-F", forces: /^(?:-F|--forceall)/ },
];

/**
 * A program that reads `data/*.csv` succeeds with the files that it finds, so the ignored ones are
 * named: those that the command mentions, and data files, which a program may open by itself.
 */
export function ignoredInputHint({ ignored }: UploadedDirectory, job: Job): string | null {
  const words = [
    ...textsOf(job["run"] ?? job["command"])
      .join(" ")
      .matchAll(WORD),
  ];
  const outputs = words.flatMap(([, prefix, word = ""]) => (prefix ? word : []));
  const isOutput = matcherOf([...outputs, ...textsOf(job["artifacts"])], job);
  const mentioned = words.map(([, , word = ""]) => word);
  const isMentioned = matcherOf(mentioned, job);
  // An ignored directory is listed without its files.
  const searched = new Set(mentioned.flatMap((word) => searchedDirectories(word, job)));
  const isInput = (name: string): boolean =>
    DATA_FILE.test(name) || isMentioned(name) || searched.has(`${WORK_DIRECTORY}/${name}`);
  const missing = ignored.filter((one) => !BY_PRODUCT.test(one) && isInput(one) && !isOutput(one));
  if (missing.length === 0) return null;
  return `the upload leaves out the ignored ${firstOf(missing)}: if the job needs that, change .gitignore, or use --here`;
}

/** A result that was downloaded into the directory would pass for that of the next job. */
export function staleArtifactHint({ names }: UploadedDirectory, job: Job): string | null {
  const isKept = matcherOf(textsOf(job["artifacts"]), job);
  const isFile = (name: string): boolean =>
    !name.endsWith("/") && !posix.basename(name).startsWith(".git");
  const stale = names.filter((name) => isKept(name) && isFile(name));
  if (stale.length === 0) return null;
  return `the upload already contains ${firstOf(stale)}, which nl keeps even if the job does not write it: list old results in .gitignore`;
}

/** For an upload without file times. It reads the command, and the shell scripts that this names. */
export function buildToolHint({ path, names }: UploadedDirectory, job: Job): string | null {
  const own = textsOf(job["run"] ?? job["command"]).join(" ");
  const scripts = names
    .filter((name) => name.endsWith(".sh") && own.includes(posix.basename(name)))
    .map((name) => tryReadFile(join(path, name)) ?? "");
  const commands = [own, ...scripts]
    .flatMap((text) => text.replace(/^\s*#.*/gm, "").split(/[\n;|&]/))
    .map((command) => command.split(/[\s"'()]+/).map((word) => posix.basename(word)));
  const tool = BUILD_TOOLS.find(
    ({ program, file, forces }) =>
      commands.some((words) => words.includes(program) && !words.some((one) => forces.test(one))) &&
      names.some((name) => file.test(name)),
  );
  if (tool === undefined) return null;
  const { program, flag } = tool;
  return `the uploaded files of a schedule or template all have the same modification time, so ${program} does not rebuild an old result among them: use ${program} ${flag}`;
}

/** Those above a wildcard, which can match nothing without an error. */
function searchedDirectories(word: string, job: Job): readonly string[] {
  if (!word.includes("*")) return [];
  const names = artifactPattern(word, String(job["workdir"] ?? "")).split("/");
  return names.map((_, count) => names.slice(0, count).join("/"));
}

const textsOf = (value: unknown): readonly string[] => [value ?? []].flat().map(String);

/** Matches names in the upload. A pattern for the whole of it singles out no file. */
function matcherOf(patterns: readonly string[], job: Job): (name: string) => boolean {
  const globs = [...new Set(patterns)]
    .map((pattern) => artifactPattern(pattern, String(job["workdir"] ?? "")))
    .filter((path) => path.startsWith(`${WORK_DIRECTORY}/`))
    .map((path) => path.slice(WORK_DIRECTORY.length + 1))
    .filter((path) => !/^\**$/.test(path))
    .flatMap((path) => [new Bun.Glob(`/${path}`), new Bun.Glob(`/${path}/**`)]);
  return (name) => globs.some((glob) => glob.match(`/${name}`));
}

function firstOf(names: readonly string[]): string {
  const more = names.length - NAMES_MAX;
  return names.slice(0, NAMES_MAX).join(", ") + (more > 0 ? ` and ${more} more` : "");
}
