import type { SpecDocument } from "../../engine/documents/document-error.ts";
import { eachJob } from "../../engine/documents/flows/each-job.ts";
import { readSampleFlow } from "../../engine/documents/flows/read-flow.ts";
import { withStepDefaults } from "../../engine/documents/flows/step-defaults.ts";
import { BUILT_IN_TEMPLATES } from "../../engine/documents/templates/built-in-templates.ts";
import {
  labelsOfType,
  templatesBy,
  withTypes,
} from "../../engine/documents/templates/typed-jobs.ts";
import { err, ok } from "../../engine/lib/result.ts";
import { cleanLine } from "../../engine/lib/text/clean-text.ts";
import { nlError } from "../../engine/model/error-code.ts";
import { validateNodeFile } from "../agent/config-validate.ts";
import { type FileDocument, type InputFile, readStream, sourcesIn } from "../apply/input-files.ts";
import { APPLY_PARTS, withPaths } from "../apply/read-resources.ts";
import { templates } from "../apply/templates.ts";
import type { CommandContext } from "../cli/world.ts";
import { rejectDependencies } from "../flows/reject-dependencies.ts";
import { inputName, locateError } from "../jobs/submit/locate-error.ts";
import { batchFields, isBatchScript, parseSpec, readDocument } from "../jobs/submit/spec-file.ts";
import { orLocate } from "../templates/typed-jobs.ts";
import { Uploads } from "../uploads/uploads.ts";
import { withAllErrors } from "./all-errors.ts";
import { detectFileKind, type FileKind } from "./file-kind.ts";

type Fields = Readonly<Record<string, unknown>>;

/**
 * Reads a file with the code of the command that takes it, and throws the same errors. The documents
 * of an apply file are only returned, because they may use the templates of other files.
 */
export async function checkFile(
  input: InputFile,
  given: FileKind | null,
  context: CommandContext,
): Promise<{ readonly kind: FileKind; readonly sources: readonly FileDocument[] }> {
  const { file } = input;
  const { world } = context;
  const text = await readStream(file, world);
  if ((given ?? "job") === "job" && (await isBatchScript(text))) {
    const { fields, written, toFailure } = batchFields(text, file, context);
    await parseSpec(fields, written, toFailure);
    return { kind: "job", sources: [] };
  }
  const parts = given === "node" ? [] : await sourcesIn(text, input);
  const kind =
    given ?? (parts[0] === undefined ? "apply" : detectFileKind(parts[0].document.value));
  if (kind === "node") {
    // Standard input can be read only once.
    await validateNodeFile(file, context.args, {
      ...world,
      readInput: () => Promise.resolve(text),
    });
    return { kind, sources: [] };
  }
  const resolved = (source: FileDocument): Promise<FileDocument> => {
    return withPaths(source, {
      uploads: new Uploads(context, "unread"),
      args: context.args,
    });
  };
  if (kind === "apply") return { kind, sources: await Array.fromAsync(parts, resolved) };
  // Only `nl apply` takes a stream.
  const source = await resolved({ file, document: await readDocument(text, inputName(file)) });
  const { document } = await withoutCluster(source, { ...context, kind, known: new Set() });
  await CHECKS[kind](document, file);
  return { kind, sources: [] };
}

const warn = (sentence: string, file: string, { world }: CommandContext): void =>
  world.err(`warning: ${cleanLine(`${inputName(file)}: ${sentence}`)}\n`);

export const builtInTemplates = templatesBy((name) => {
  const definition = builtIn(name);
  const unknown = nlError("not_found", `template ${name} not found`, "");
  return Promise.resolve(definition === undefined ? err(unknown) : ok({ definition, version: 0 }));
});

const builtIn = (name: string): string | undefined =>
  Object.hasOwn(BUILT_IN_TEMPLATES, name) ? BUILT_IN_TEMPLATES[name] : undefined;

type Check = (document: SpecDocument, file: string) => Promise<unknown>;

const CHECKS: Readonly<Record<Exclude<FileKind, "node" | "apply">, Check>> = {
  job: async (document, file) => {
    const where = inputName(file);
    const { value, written } = orLocate(await withTypes(document, builtInTemplates), document, {
      where,
    });
    await parseSpec(value, written, (error) => locateError(document, [], { where, error }));
  },
  flow: (document, file) =>
    withAllErrors(document.value, async (value) => {
      const { written } = document;
      const sample = await readSampleFlow(value, { written, find: builtInTemplates });
      const checked = sample.ok ? ((await rejectDependencies(sample.value)) ?? sample) : sample;
      orLocate(checked, document, { where: inputName(file) });
    }),
  template: async (document, file) => {
    const read = await templates.read("", document.value, {
      written: document.written,
      find: builtInTemplates,
    });
    orLocate(read, document, { where: inputName(file) });
  },
};

type Offline = CommandContext & {
  readonly kind: FileKind;
  /** The templates that the files define. */
  readonly known: ReadonlySet<string>;
};

/** Removes the uses of templates that only the cluster has. */
export async function withoutCluster(
  { file, document }: FileDocument,
  offline: Offline,
): Promise<FileDocument> {
  const change = (job: Fields, path: readonly string[]): Fields => {
    const { type } = job;
    if (typeof type !== "string" || offline.known.has(type) || builtIn(type)) return job;
    const sentence = `template ${type} is not in these files and was not checked`;
    warn(`${[...path, "type"].join(".")}: ${sentence}`, file, offline);
    return withoutType(job, offline.kind === "flow" && path.length === 0);
  };
  const value = await eachJob(document.value, change, { parts: APPLY_PARTS });
  return { file, document: { ...document, value } };
}

/** The template may supply what the job's sandbox lacks. */
const ANY_TEMPLATE = labelsOfType("unknown", "");

function withoutType(typed: Fields, isFlow: boolean): Fields {
  const { type: _, parameters: __, payload: ___, ...own } = typed;
  if (own["jobs"] !== undefined) return typed;
  if (isFlow || own["defaults"] !== undefined || own["finally"] !== undefined) {
    const { defaults: _defaults, finally: _finally, ...rest } = own;
    // Both may use parameters and steps that only the template has.
    return { ...rest, jobs: { step: { run: "true", labels: ANY_TEMPLATE } } };
  }
  const job = withStepDefaults({ labels: ANY_TEMPLATE }, own);
  return (own["run"] ?? own["command"]) === undefined ? { ...job, run: "true" } : job;
}
