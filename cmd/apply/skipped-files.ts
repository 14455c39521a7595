import { readdirSync, readFileSync, realpathSync, statSync } from "node:fs";
import { join } from "node:path";
import { mapping } from "../../engine/documents/flows/each-job.ts";
import { isScheduleRecord } from "../../engine/documents/returned-records.ts";
import { decodeText } from "../../engine/lib/text/decode-text.ts";
import { nlFailure } from "../cli/nl-failure.ts";
import type { DesiredFiles } from "./desired-set.ts";
import { STREAM_BYTES_MAX, sourcesIn } from "./input-files.ts";
import { SECTIONS } from "./sections.ts";

type Removal = { readonly kind: string; readonly name: string };

const DOCUMENT_ENDING = /\.(?:ya?ml|json)$/i;
const TOOL_DIRECTORY = /^\.|^node_modules$/;

/** Throws if a hidden file, or one in a subdirectory, defines what a prune would remove. */
export async function checkSkippedFiles(
  removals: readonly Removal[],
  { directories, project }: DesiredFiles,
): Promise<void> {
  if (removals.length === 0) return;
  const visited = new Set<string>();
  // The files that were read define none of the removals, so they need no exception.
  for (const file of directories.flatMap((directory) => [...documentsIn(directory, visited)])) {
    const removal = await firstDefined(file, removals, project);
    if (removal === undefined) continue;
    const message = `--prune would remove ${removal.kind} ${removal.name}, which the skipped file ${file} defines`;
    const hint =
      "name that file with -f; to remove what it defines, delete it or add .off to its name";
    throw nlFailure("wrong_state", message, hint);
  }
}

function* documentsIn(directory: string, visited: Set<string>): Generator<string> {
  const real = realpathSync(directory);
  if (visited.has(real)) return;
  visited.add(real);
  for (const entry of readOrFail(directory, () =>
    readdirSync(directory, { withFileTypes: true }),
  )) {
    const path = join(directory, entry.name);
    const isDocument = DOCUMENT_ENDING.test(entry.name);
    if (entry.isFile() && !isDocument) continue;
    const stats = readOrFail(path, () => statSync(path, { throwIfNoEntry: false }));
    if (stats?.isDirectory() && !TOOL_DIRECTORY.test(entry.name)) yield* documentsIn(path, visited);
    if (stats?.isFile() && isDocument && stats.size <= STREAM_BYTES_MAX) yield path;
  }
}

async function firstDefined(
  file: string,
  removals: readonly Removal[],
  project: string | undefined,
): Promise<Removal | undefined> {
  const text = readOrFail(file, () => decodeText(readFileSync(file)));
  const words = new Set(text.match(/[\w.-]+/g));
  const named = removals.filter(({ name }) => words.has(name));
  if (named.length === 0) return undefined;
  const sources = await sourcesIn(text, { file, isInDirectory: true }).catch(() => null);
  // An invalid file may define whatever it names.
  if (sources === null) return named.find((one) => words.has(sectionKey(one)));
  const documents = sources.map(({ document }) => mapping(document.value));
  if (documents.some((one) => (one["project"] ?? project) !== project)) return undefined;
  return named.find((removal) => documents.some((document) => defines(document, removal)));
}

const defines = (document: unknown, removal: Removal): boolean =>
  isScheduleRecord(document)
    ? removal.kind === "schedule" && document["name"] === removal.name
    : Object.hasOwn(mapping(mapping(document)[sectionKey(removal)]), removal.name);

const sectionKey = ({ kind }: Removal): string =>
  SECTIONS.keys().find((key) => SECTIONS.get(key)?.noun === kind) ?? "";

function readOrFail<T>(path: string, read: () => T): T {
  try {
    return read();
  } catch {
    const message = `cannot read ${path}, which may define what --prune would remove`;
    throw nlFailure("invalid_argument", message, "name the files instead of their directory");
  }
}
