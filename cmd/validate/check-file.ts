import { existsSync } from "node:fs";
import { dirname, resolve } from "node:path";
import type { SpecDocument } from "../../engine/documents/document-error.ts";
import { eachJob, mapping } from "../../engine/documents/flows/each-job.ts";
import { readSampleFlow } from "../../engine/documents/flows/read-flow.ts";
import { resultWarnings } from "../../engine/documents/flows/result-warnings.ts";
import { BUILT_IN_TEMPLATES } from "../../engine/documents/templates/built-in-templates.ts";
import { templatesBy, withTypes } from "../../engine/documents/templates/typed-jobs.ts";
import { cleanLine } from "../../engine/lib/clean-text.ts";
import { err, ok } from "../../engine/lib/result.ts";
import { nlError } from "../../engine/model/error-code.ts";
import { validateNodeFile } from "../agent/config-validate.ts";
import { APPLY_PARTS, resourcesIn } from "../apply/read-file.ts";
import { templates } from "../apply/templates.ts";
import type { CommandContext } from "../cli/world.ts";
import { rejectDependencies } from "../flows/reject-dependencies.ts";
import { withHere } from "../jobs/submit/here.ts";
import { locateError } from "../jobs/submit/locate-error.ts";
import {
  batchFields,
  inputName,
  isBatchScript,
  parseSpec,
  readDocument,
  readText,
} from "../jobs/submit/spec-file.ts";
import { checkParameters } from "../templates/check-parameters.ts";
import { orLocate } from "../templates/typed-jobs.ts";
import { withItemLists } from "../uploads/items-file.ts";
import { Uploads } from "../uploads/uploads.ts";
import { detectFileKind, type FileKind } from "./file-kind.ts";

type Fields = Readonly<Record<string, unknown>>;

/** Reads a file with the code of the command that takes it, and throws the same errors. */
export async function checkFile(
  file: string,
  given: FileKind | null,
  context: CommandContext,
): Promise<FileKind> {
  const where = inputName(file);
  const text = await readText(file, context.world);
  if ((given ?? "job") === "job" && (await isBatchScript(text))) {
    const { fields, written, toFailure } = batchFields(text, file, context);
    await parseSpec(fields, written, toFailure);
    return "job";
  }
  const read = given === "node" ? null : await readDocument(text, where);
  const kind = given ?? detectFileKind(read?.value);
  if (read === null || kind === "node") {
    // Standard input can be read only once.
    const world = { ...context.world, readInput: () => Promise.resolve(text) };
    await validateNodeFile(file, context.invocation, world);
    return "node";
  }
  checkParameters(read, where, context.world);
  const warn = (sentence: string) =>
    context.world.err(`warning: ${cleanLine(`${where}: ${sentence}`)}\n`);
  for (const warning of resultWarnings(read.value)) warn(warning);
  const withItems = await withItemLists(read.value, {
    file,
    parts: APPLY_PARTS,
    uploads: new Uploads(context),
  });
  const located = { ...read, value: await withHere(withItems, file, context) };
  await CHECKS[kind](await withoutCluster(located, { file, kind, warn }), file);
  return kind;
}

const find = templatesBy((name) => {
  const definition = builtIn(name);
  const unknown = nlError("not_found", `template ${name} not found`, "");
  return Promise.resolve(definition === undefined ? err(unknown) : ok({ definition, version: 0 }));
});

const builtIn = (name: string): string | undefined =>
  Object.hasOwn(BUILT_IN_TEMPLATES, name) ? BUILT_IN_TEMPLATES[name] : undefined;

type Check = (document: SpecDocument, file: string) => Promise<unknown>;

const CHECKS: Readonly<Record<Exclude<FileKind, "node">, Check>> = {
  job: async (document, file) => {
    const where = inputName(file);
    const { value, written } = orLocate(await withTypes(document, find), document, { where });
    await parseSpec(value, written, (error) => locateError(document, [], { where, error }));
  },
  flow: async (document, file) => {
    const { value, written } = document;
    const sample = await readSampleFlow(value, { written, find });
    const checked = sample.ok ? ((await rejectDependencies(sample.value)) ?? sample) : sample;
    orLocate(checked, document, { where: inputName(file) });
  },
  template: async (document, file) => {
    const read = await templates.read("", document.value, { written: document.written, find });
    orLocate(read, document, { where: inputName(file) });
  },
  apply: (document, file) => resourcesIn(document, file, find),
};

const HASH = /^[0-9a-f]{64}$/;

type Offline = {
  readonly file: string;
  readonly kind: FileKind;
  readonly warn: (sentence: string) => void;
};

/** Replaces what needs a cluster or a build: uploads, and the templates that the cluster stores. */
async function withoutCluster(document: SpecDocument, offline: Offline): Promise<SpecDocument> {
  const { file, kind, warn } = offline;
  const own = mapping(mapping(document.value)["templates"]);
  const change = (job: Fields, path: readonly string[]): Fields => {
    const { upload, type } = job;
    const isPath = typeof upload === "string" && upload !== "" && !HASH.test(upload);
    if (isPath && !existsSync(resolve(dirname(file), upload))) {
      warn(`${[...path, "upload"].join(".")}: ${upload} does not exist`);
    }
    const packed = isPath ? { ...job, upload: "0".repeat(64) } : job;
    if (typeof type !== "string" || Object.hasOwn(own, type) || builtIn(type)) return packed;
    warn(
      `${[...path, "type"].join(".")}: template ${type} is not in this file and was not checked`,
    );
    return withoutType(packed, kind === "flow" && path.length === 0);
  };
  return { ...document, value: await eachJob(document.value, change, { parts: APPLY_PARTS }) };
}

function withoutType(typed: Fields, isFlow: boolean): Fields {
  const { type: _, parameters: __, payload: ___, ...own } = typed;
  if (own["jobs"] !== undefined) return typed;
  if (isFlow || own["defaults"] !== undefined || own["finally"] !== undefined) {
    const { defaults: _defaults, finally: _finally, ...rest } = own;
    // Both may use parameters and steps that only the template has.
    return { ...rest, jobs: { step: { run: "true" } } };
  }
  return (own["run"] ?? own["command"]) === undefined ? { ...own, run: "true" } : own;
}
