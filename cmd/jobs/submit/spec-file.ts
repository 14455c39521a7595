import { createReadStream } from "node:fs";
import {
  describeDocumentError,
  type SpecDocument,
  type Written,
} from "../../../engine/documents/document-error.ts";
import type { SpecError } from "../../../engine/documents/jobs/spec-error.ts";
import { isMapping } from "../../../engine/lib/collections/is-mapping.ts";
import { cleanLine } from "../../../engine/lib/text/clean-text.ts";
import { JOB_FIELDS } from "../../../engine/model/job-fields/job-fields.ts";
import type { JobSpec } from "../../../engine/model/job-spec.ts";
import { nameOfProgram } from "../../../engine/model/jobs/default-name.ts";
import { describeSystemError, unreadableInput } from "../../cli/fs-failure.ts";
import { inputText } from "../../cli/input/input-text.ts";
import { readUpTo } from "../../cli/input/read-up-to.ts";
import { type NlFailure, nlFailure } from "../../cli/nl-failure.ts";
import type { CommandContext, World } from "../../cli/world.ts";
import { withTypes } from "../../templates/typed-jobs.ts";
import type { Uploads } from "../../uploads/uploads.ts";
import { withAllErrors } from "../../validate/all-errors.ts";
import { readBatchScript } from "./batch/batch-script.ts";
import { hasDirectives } from "./batch/directives.ts";
import { callerProxies, writtenVariables } from "./caller-proxies.ts";
import { batchScriptHere, noteCallersMachine } from "./here.ts";
import { inputName, locateError } from "./locate-error.ts";
import type { SpecArgs } from "./spec-flags.ts";
import { rejection } from "./spec-values.ts";

const FILE_BYTES_MAX = 256 * 1024;

export type SpecFields = {
  readonly fields: Readonly<Record<string, unknown>>;
  readonly written: Written;
  /** Whether the words after `--` are already in the fields, as the arguments of a script. */
  readonly isScript?: true;
  /** Converts a spec error to a failure with the line number. */
  readonly toFailure: (error: SpecError) => NlFailure;
};

/** A spec document from a file, or from standard input with `-`. */
export async function readSpecFile(
  file: string,
  context: { readonly args: SpecArgs; readonly world: World; readonly uploads: Uploads },
): Promise<SpecFields> {
  const name = inputName(file);
  const text = await readText(file, context.world);
  if (await isBatchScript(text)) return batchFields(text, file, context);
  const read = await readDocument(text, name);
  rejectOtherKind(read.value, file, ["schedules", "templates", "jobs"]);
  const { checkDocument } = await import("../../validate/check-document.ts");
  checkDocument(read, name, context.args);
  const typed = await withTypes(read, { ...context, where: name });
  const document = await context.uploads.packDocument(typed, file);
  const { value, written } = document;
  if (isMapping(value)) {
    const toFailure = (error: SpecError) => locateError(document, [], { where: name, error });
    return { fields: value as Record<string, unknown>, written, toFailure };
  }
  throw nlFailure("invalid_spec", `${name}: a job spec must be a mapping of fields`);
}

/** A job file can also start with `#!`, to be executable, or have `#SBATCH` in a comment. */
export async function isBatchScript(text: string): Promise<boolean> {
  if (text.startsWith("#!") === hasDirectives(text)) return text.startsWith("#!");
  if (/^#!.*\bnl\s/.test(text)) return false;
  const { parseSpecDocument } = await import("../../../engine/documents/jobs/spec-document.ts");
  const parsed = await parseSpecDocument(text);
  const keys = parsed.ok ? Object.keys(parsed.value.value ?? {}) : [];
  return !keys.some((key) => key === "type" || Object.hasOwn({ ...TAKEN_BY, ...JOB_FIELDS }, key));
}

export function batchFields(
  text: string,
  file: string,
  { args, world }: CommandContext<SpecArgs>,
): SpecFields {
  const where = inputName(file);
  const toFailure = (error: SpecError) => locateError({ lineOf: () => 0 }, [], { where, error });
  const isHere = args.here === true;
  const script = readBatchScript(text, nameOfProgram(file), { args: args.jobCommand, isHere });
  if (!script.ok) throw toFailure(script.error);
  for (const sentence of script.value.left) world.err(`${cleanLine(`${where}: ${sentence}`)}\n`);
  const count = Number(args.array ?? Number.NaN);
  if (count > 0 && script.value.fields["array"] === undefined) {
    world.err(
      `--array ${count} runs the indexes 0 to ${count - 1}; for others: --array 1-${count}\n`,
    );
  }
  if (isHere) {
    const own = script.value.fields;
    const proxies = callerProxies({ args, world }, writtenVariables(own));
    const env = Object.assign({}, proxies, own["env"]);
    const fields = batchScriptHere({ ...own, env }, world.env, script.value.directory);
    noteCallersMachine(args, String(fields["here"]));
    return { fields, written: () => null, toFailure, isScript: true };
  }
  // A batch script expects the programs of the host.
  const driver = args.image !== undefined ? "docker" : "process";
  return {
    fields: { ...script.value.fields, driver },
    written: () => null,
    toFailure,
    isScript: true,
  };
}

/** The command for each kind of file, by a field that is unique to the kind. */
const TAKEN_BY: Readonly<Record<string, string>> = {
  schedules: "nl apply -f",
  templates: "nl apply -f",
  jobs: "nl flow run",
  run: "nl submit -f",
  command: "nl submit -f",
};

export function rejectOtherKind(value: unknown, file: string, fields: readonly string[]): void {
  if (typeof value !== "object" || value === null) return;
  const field = fields.find((name) => Object.hasOwn(value, name));
  if (field === undefined) return;
  const sentence = `${inputName(file)}: a file with the field ${field} needs another command`;
  throw nlFailure("invalid_spec", sentence, `${TAKEN_BY[field]} ${file}`);
}

export const readDocumentFile = async (file: string, world: World): Promise<SpecDocument> =>
  readDocument(await readText(file, world), inputName(file));

/** Reads a job, flow, template or apply file. `linesBefore` is for a part of a stream. */
export async function readDocument(
  text: string,
  name: string,
  linesBefore = 0,
): Promise<SpecDocument> {
  const { canonicalDocument } = await import("../../../engine/documents/canonical-document.ts");
  return canonicalDocument(await parseDocument(text, name, linesBefore));
}

/** Reads any YAML or JSON document. */
export async function parseDocument(
  text: string,
  name: string,
  linesBefore = 0,
): Promise<SpecDocument> {
  const { parseSpecDocument } = await import("../../../engine/documents/jobs/spec-document.ts");
  const parsed = await parseSpecDocument(text);
  const shifted = (line: number): number => (line === 0 ? 0 : line + linesBefore);
  if (parsed.ok) return { ...parsed.value, lineOf: (path) => shifted(parsed.value.lineOf(path)) };
  const { line, otherLine = 0, suggestion } = parsed.error;
  const error = { ...parsed.error, line: shifted(line), otherLine: shifted(otherLine) };
  throw nlFailure("invalid_spec", `${name}: ${describeDocumentError(error)}`, suggestion);
}

/** Validates a document against the job spec schema; an error names its field. */
export async function parseSpec(
  fields: unknown,
  written: Written,
  toFailure: SpecFields["toFailure"] = rejection,
): Promise<JobSpec> {
  const { parseJobSpec } = await import("../../../engine/documents/jobs/parse-job-spec.ts");
  return withAllErrors(fields, (value) => {
    const spec = parseJobSpec(value, written);
    if (spec.ok) return spec.value;
    throw toFailure(spec.error);
  });
}

/** The text of a file, or of standard input with `-`. */
export const readText = (file: string, world: World, bytesMax = FILE_BYTES_MAX): Promise<string> =>
  file === "-" ? world.readInput(bytesMax) : readBounded(file, bytesMax);

/** Counts bytes while reading, because a device or pipe has no size. */
async function readBounded(file: string, bytesMax: number): Promise<string> {
  const bytes = await readUpTo(createReadStream(file), bytesMax).catch((cause: unknown) => {
    throw unreadableInput(file, describeSystemError(cause));
  });
  if (bytes.length <= bytesMax) return inputText(bytes);
  throw nlFailure(
    "too_large",
    `${file} is larger than ${bytesMax} bytes`,
    "a file must contain a single job spec; for a long list of items, use array.items_file",
  );
}
