import type { StoredBlob } from "../model/blobs/blob-sync.ts";
import {
  type BlobLocation,
  type Input,
  type InputPart,
  isUnpacked,
  type Manifest,
  type StagedInputs,
} from "../model/blobs/manifest.ts";
import { programSizeError, stringSizes } from "../model/job-fields/program-size.ts";
import {
  INPUTS_VARIABLE,
  type JobSpec,
  RESULT_PARSED_BYTES_MAX,
  RESULT_VARIABLE_BYTES_MAX,
} from "../model/job-spec.ts";
import { resultVariable } from "../model/jobs/variable-name.ts";
import type { Assembled, BlobBytes } from "../platform/blob-store.ts";
import { packedFiles, packFiles } from "./formats/files-pack.ts";
import { type PackReader, writePack } from "./formats/pack.ts";

/** The list of an array's results, next to the directories of its elements. */
const LIST_FILE = "results.json";
const LIST_BYTES_MAX = 64 * 1024 * 1024;
/** A longer list is read twice instead: once for its size, and once to write it. */
const HELD_BYTES_MAX = 1024 * 1024;

/** The task host cannot read bundles, so blobs get files of their own, this many at a time. */
const UNBUNDLED_AT_ONCE = 64;

/** The part of the kernel's limit that is left for the sandbox's own arguments and variables. */
const RESERVED_BYTES = 100 * 1024;

/** A retry would fail in the same way. */
export class PermanentError extends Error {}

type Assembly = {
  readonly bytes: BlobBytes;
  readonly open: (files: BlobLocation) => PackReader;
  readonly spec: JobSpec;
};

/** The result of each input. One too large for a variable is null, which saves memory. */
type Values = Map<Input, string | null>;

/** The text is null for a list that is too long to hold. */
type Value = { readonly text: string | null; readonly sizeBytes: number };

type Found = Buffer | "missing" | "too-large";

/** Reads the results out of the fetched blobs, and lists what the task host must unpack. */
export async function assembleInputs(assembly: Assembly, manifest: Manifest): Promise<Assembled> {
  const { bytes, spec } = assembly;
  const unpacked = manifest.inputs.filter(isUnpacked);
  const parts = unpacked.flatMap(({ parts, isOptional, stdout }) => {
    const rules = { isOptional, ...(stdout?.hasOutputs && { omitsResult: true }) };
    return parts.flatMap(({ directory, files }) =>
      files === null ? [] : { directory, files: files.id, ...rules },
    );
  });
  const created: StoredBlob[] = [];
  const values: Values = new Map();
  for (const input of manifest.inputs) {
    const { directory, isOptional } = input;
    const value = await resultValue(assembly, input).catch(nullIfOptional(input));
    if (value === null) continue;
    values.set(input, value.sizeBytes > RESULT_VARIABLE_BYTES_MAX ? null : value.text);
    if (!input.isList || !isUnpacked(input)) continue;
    const list = await bytes.write(packFiles("", listFile(assembly, input, value)), "pack");
    created.push(list);
    parts.push({ directory, files: list.id, isOptional });
  }
  const env = variablesOf(spec, values);
  if (!unpacked.some(hasRun)) return { inputs: null, env, created };
  for (let at = 0; at < parts.length; at += UNBUNDLED_AT_ONCE) {
    const some = parts.slice(at, at + UNBUNDLED_AT_ONCE);
    await Promise.all(some.map(({ files }) => bytes.unbundle(files)));
  }
  parts.sort((a, b) => Number(a.isOptional) - Number(b.isOptional));
  const directories = unpacked.flatMap(({ parts, stdout }) =>
    parts.flatMap(({ isEmpty, isCompleted, files, directory }) =>
      isEmpty || (stdout?.hasOutputs && isCompleted && files) ? directory : [],
    ),
  );
  const upload = manifest.upload?.id ?? null;
  const staged: StagedInputs = { upload, parts, ...(directories.length > 0 && { directories }) };
  const inputs = await bytes.write(
    writePack([], () => staged),
    "pack",
  );
  return { inputs: inputs.id, env, created: [...created, inputs] };
}

/** Whether the dependency has anything to pass on, even if that is no file. */
export const hasRun = ({ isList, parts }: Input): boolean =>
  isList || parts.some(({ files, isCompleted }) => files !== null || isCompleted);

function variablesOf(spec: JobSpec, values: Values): JobSpec["env"] {
  const env: Record<string, string> = {};
  const sizes = [...stringSizes(spec), RESERVED_BYTES];
  const add = (variable: string, value: string, isOptional: boolean): void => {
    const bytes = Buffer.byteLength(`${variable}=${value}`);
    if (isOptional && programSizeError([...sizes, bytes]) !== null) return;
    sizes.push(bytes);
    env[variable] = value;
  };
  const sources = new Map<string, string>();
  const requiredFirst = [...values].sort(([a], [b]) => Number(a.isOptional) - Number(b.isOptional));
  for (const [input, value] of requiredFirst) {
    const { directory, isOptional } = input;
    const variable = resultVariable(directory);
    const other = sources.get(variable);
    if (other !== undefined && isOptional) continue;
    if (other !== undefined) {
      const both = `the results of ${other} and ${directory} would both be ${variable}`;
      throw new PermanentError(`${both}: rename one job`);
    }
    sources.set(variable, directory);
    if (value !== null) add(variable, value, isOptional);
    else if (!isOptional) rejectIfUsed(spec, input);
  }
  return env;
}

/** A dependency's result as its variable has it, or the JSON list of an array's results. */
async function resultValue(assembly: Assembly, input: Input): Promise<Value | null> {
  if (input.isList) return listValue(assembly, input);
  const [part] = input.parts;
  const json = part === undefined ? null : await partResult(assembly, input, part);
  if (json === null) return null;
  const text = input.stdout?.isText ? String(JSON.parse(json)) : json;
  return { text, sizeBytes: Buffer.byteLength(text) };
}

async function listValue(assembly: Assembly, input: Input): Promise<Value> {
  let [text, sizeBytes] = ["", 0];
  for await (const chunk of listChunks(assembly, input)) {
    sizeBytes += Buffer.byteLength(chunk);
    text = sizeBytes > HELD_BYTES_MAX ? "" : text + chunk;
  }
  return { text: sizeBytes > HELD_BYTES_MAX ? null : text, sizeBytes };
}

async function* listChunks(assembly: Assembly, input: Input): AsyncGenerator<string> {
  const { directory, parts } = input;
  let listBytes = 0;
  yield "[";
  for (const [at, part] of parts.entries()) {
    const result = await partResult(assembly, input, part).catch(nullIfOptional(input));
    listBytes += result?.length ?? 0;
    if (listBytes > LIST_BYTES_MAX) {
      throw new PermanentError(`the results of ${directory} exceed 64 MiB: use artifacts instead`);
    }
    yield `${at === 0 ? "" : ","}${result ?? "null"}`;
  }
  yield "]";
}

async function partResult(
  assembly: Assembly,
  input: Input,
  part: InputPart,
): Promise<string | null> {
  const found = await resultOf(assembly, part, input.isList || input.stdout !== undefined);
  if (input.isRequired) requireResult(part, found);
  if (input.isList) return listedResult(part, found);
  if (found === "too-large") rejectIfUsed(assembly.spec, input);
  return resultText(part, found);
}

/**
 * Ignores an invalid result of an optional input. A failed job can leave any file behind, and the
 * step that handles its failure must still start.
 */
const nullIfOptional =
  ({ isOptional }: Input) =>
  (error: unknown): null => {
    if (isOptional && error instanceof PermanentError) return null;
    throw error;
  };

function requireResult({ directory, isCompleted, result }: InputPart, found: Found): void {
  if (!isCompleted || result === "" || found !== "missing") return;
  throw new PermanentError(`${directory} completed without writing its result file ${result}`);
}

async function resultOf({ open }: Assembly, part: InputPart, mayBeLarge: boolean): Promise<Found> {
  if (part.files === null || part.result === "") return "missing";
  const pack = open(part.files);
  const file = (await packedFiles(pack)).find(({ path, kind }) => path === part.result && !kind);
  if (file === undefined) return "missing";
  const bytesMax = mayBeLarge ? RESULT_PARSED_BYTES_MAX : RESULT_VARIABLE_BYTES_MAX;
  return file.sizeBytes > bytesMax ? "too-large" : pack.read(file.position, file.sizeBytes);
}

/** An element that did not complete may have left a partial file, which is no result. */
function listedResult(part: InputPart, found: Found): string | null {
  if (!part.isCompleted) return null;
  if (found !== "too-large") return resultText(part, found);
  throw new PermanentError(`the result of ${part.directory} exceeds 1 MiB: use artifacts instead`);
}

/** As the job wrote it, without the white space around it. */
function resultText({ directory }: InputPart, found: Found): string | null {
  if (typeof found === "string") return null;
  try {
    const text = new TextDecoder("utf-8", { fatal: true }).decode(found);
    JSON.parse(text);
    return text.trim();
  } catch {
    throw new PermanentError(`the result of ${directory} is not valid JSON`);
  }
}

/**
 * Handles a result that is too large for its variable. Fails the job if it names that variable,
 * or if it can read the result neither from a file nor as the items of its array.
 */
function rejectIfUsed(spec: JobSpec, input: Input): void {
  const { directory, stdout, isList, parts } = input;
  const file = isList ? LIST_FILE : (parts[0]?.result ?? "");
  const variable = resultVariable(directory);
  const files = spec.files.map(({ content }) => Buffer.from(content, "base64").toString());
  const texts = [...spec.entrypoint, ...spec.command, ...Object.values(spec.env), ...files];
  const hasFile = isUnpacked(input) && (isList || !stdout?.hasOutputs);
  const parent = `$${INPUTS_VARIABLE}/${directory}`;
  const isNamed = texts.some((text) => text.split(/\W/).includes(variable));
  if (!isNamed && (stdout === undefined || stdout.listsItems || hasFile)) return;
  const remedy =
    stdout === undefined || hasFile
      ? `read it from the file ${parent}/${file.replace(/^\//, "")} instead`
      : "have that job write it to a file instead";
  throw new PermanentError(
    `the result of ${directory} exceeds 64 KiB, the limit of ${variable}: ${remedy}`,
  );
}

async function* listFile(assembly: Assembly, input: Input, { text, sizeBytes }: Value) {
  let offset = 0;
  for await (const chunk of text === null ? listChunks(assembly, input) : [text]) {
    const data = Buffer.from(chunk);
    yield { path: LIST_FILE, sizeBytes, executable: false, offset, data };
    offset += data.length;
  }
}
