import { readdirSync, readFileSync, statSync } from "node:fs";
import { join, resolve } from "node:path";
import type { SpecDocument } from "../../engine/documents/document-error.ts";
import { splitDocuments } from "../../engine/documents/split-documents.ts";
import { orNull } from "../../engine/lib/result.ts";
import { cleanLine } from "../../engine/lib/text/clean-text.ts";
import { decodeText } from "../../engine/lib/text/decode-text.ts";
import { nlFailure } from "../cli/nl-failure.ts";
import type { CommandContext, World } from "../cli/world.ts";
import { inputName } from "../jobs/submit/locate-error.ts";
import { readDocument, readText } from "../jobs/submit/spec-file.ts";
import type { ApplyArgs } from "./apply.ts";

export type InputFile = { readonly file: string; readonly isInDirectory: boolean };

/** One document, and the file to which its paths are relative. */
export type FileDocument = {
  readonly file: string;
  readonly document: SpecDocument;
  /** Once its paths are resolved: its value before that. */
  readonly asWritten?: unknown;
};

/** Each document of a stream also has its own limit. */
export const STREAM_BYTES_MAX = 16 * 1024 ** 2;

/** Editors leave hidden files next to those that they have open. */
export const DOCUMENT_NAME = /^[^.].*\.(?:ya?ml|json)$/i;

/** The files that `-f` and the arguments name, each once. A directory stands for the files in it. */
export function inputFiles(context: CommandContext<ApplyArgs>): readonly InputFile[] {
  const directories = inputDirectories(context);
  const named = inputPaths(context).flatMap((word): InputFile[] =>
    directories.includes(word)
      ? filesIn(word).map((file) => ({ file, isInDirectory: true }))
      : [{ file: word, isInDirectory: false }],
  );
  const files = new Map(named.map((one) => [resolve(one.file), one]));
  const unread = directories.flatMap(nestedFiles).filter((file) => !files.has(resolve(file)));
  for (const file of unread.filter(hasSchedules)) {
    const sentence = `${file} has schedules, but subdirectories are not read; name it with -f`;
    context.world.err(`warning: ${cleanLine(sentence)}\n`);
  }
  return [...files.values()];
}

export const inputDirectories = (context: CommandContext<ApplyArgs>): readonly string[] =>
  inputPaths(context).filter((path) => path !== "-" && isDirectory(path));

const inputPaths = ({ args }: CommandContext<ApplyArgs>): readonly string[] => [
  ...(args.file ?? []),
  ...args.positionals,
];

const isDirectory = (path: string): boolean => orNull(() => statSync(path).isDirectory()) === true;

function filesIn(directory: string): readonly string[] {
  const files = readdirSync(directory)
    .filter((name) => DOCUMENT_NAME.test(name))
    .map((name) => join(directory, name))
    .filter((file) => !isDirectory(file) && !isJsonSchema(file));
  if (files.length > 0) return files.sort();
  const hint = "subdirectories are not read: name each with -f";
  throw nlFailure("invalid_argument", `${directory} has no .yaml, .yml or .json file`, hint);
}

/** Editors want the output of `nl schema` next to the files that it describes. */
const isJsonSchema = (file: string): boolean =>
  file.endsWith(".json") &&
  Bun.file(file).size < STREAM_BYTES_MAX &&
  /^https?:\/\/json-schema\.org\//.test(
    orNull(() => JSON.parse(decodeText(readFileSync(file))).$schema),
  );

const NESTED_FILES_MAX = 200;

/** A sample, because the subdirectories may hold scripts and data of any size. */
function nestedFiles(cwd: string): readonly string[] {
  const scan = (pattern: string): readonly string[] =>
    orNull(() =>
      Iterator.from(new Bun.Glob(pattern).scanSync(cwd)).take(NESTED_FILES_MAX).toArray(),
    ) ?? [];
  return ["*/*.{yaml,yml}", "*/*/*.{yaml,yml}"].flatMap(scan).map((file) => join(cwd, file));
}

const hasSchedules = (file: string): boolean =>
  Bun.file(file).size < STREAM_BYTES_MAX &&
  /^schedules:/m.test(orNull(() => decodeText(readFileSync(file))) ?? "");

export const readStream = (file: string, world: World): Promise<string> =>
  readText(file, world, STREAM_BYTES_MAX);

/**
 * The documents of a file. One in a directory may be commented out. None may be empty: it
 * may be the output of a program that failed, and a prune would then remove what it defines.
 */
export async function sourcesIn(
  text: string,
  { file, isInDirectory }: InputFile,
): Promise<readonly FileDocument[]> {
  const parts = splitDocuments(text);
  if (parts.length === 0 && !(isInDirectory && text.includes("#")))
    parts.push({ text, linesBefore: 0 });
  const sources: FileDocument[] = [];
  for (const part of parts) {
    sources.push({
      file,
      document: await readDocument(part.text, inputName(file), part.linesBefore),
    });
  }
  return sources;
}
