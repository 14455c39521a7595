import { statSync } from "node:fs";
import type { SpecDocument } from "../../engine/documents/document-error.ts";
import { JOB_PARTS } from "../../engine/documents/flows/each-job.ts";
import { orNull } from "../../engine/lib/result.ts";
import type { RunDocument } from "../../engine/schedules/documents-reader.ts";
import { nlFailure } from "../cli/nl-failure.ts";
import { UsageError } from "../cli/usage-error.ts";
import type { CommandContext } from "../cli/world.ts";
import { inputName } from "../jobs/submit/locate-error.ts";
import { rejectUnpassedVariables } from "../jobs/submit/named-variables.ts";
import { readDocumentFile, rejectOtherKind } from "../jobs/submit/spec-file.ts";
import { readParameters } from "../templates/type-flags.ts";
import { clusterTemplates, orLocate } from "../templates/typed-jobs.ts";
import { Uploads } from "../uploads/uploads.ts";
import { withAllErrors } from "../validate/all-errors.ts";
import { checkDocument } from "../validate/check-document.ts";
import type { FlowRunArgs } from "./flow-run.ts";

/** `uploads` must be sent before the steps are submitted. */
export type FlowFile = RunDocument & Pick<Source, "uploads" | "whole">;

type Source = {
  readonly document: SpecDocument;
  /** The file with all its schedules, of which `document` has one. */
  readonly whole?: unknown;
  readonly where: string;
  readonly uploads: Uploads;
};

/** The flow that a file is read for again. */
type Earlier = { readonly name: string; readonly parameters: Readonly<Record<string, string>> };

/** Reads a flow from its file, standard input or `--type`, with the values of `-p`. */
export async function readFlowFile(context: CommandContext<FlowRunArgs>): Promise<FlowFile> {
  const given = readParameters(context.args.param ?? []);
  const [file] = context.args.positionals;
  if (file !== undefined && context.args.type !== undefined) {
    throw new UsageError("--type cannot be used with a file", "use one of them");
  }
  const source = file === undefined ? templateSource(context) : await fileSource(file, context, "");
  return readSource(source, context, { given });
}

/** Reads a new definition of a flow, with the parameter values that the flow has. */
export async function readNewDefinition(
  file: string,
  context: CommandContext<FlowRunArgs>,
  { name, parameters }: Earlier,
): Promise<FlowFile> {
  return readSource(await fileSource(file, context, name), context, {
    given: {},
    kept: parameters,
  });
}

async function readSource(
  { document, where, uploads, whole }: Source,
  context: CommandContext<FlowRunArgs>,
  values: { readonly given: Earlier["parameters"]; readonly kept?: Earlier["parameters"] },
): Promise<FlowFile> {
  const { readRun } = await import("../../engine/schedules/documents-reader.ts");
  const { value, written } = document;
  const options = { ...values, written, find: clusterTemplates(context) };
  const run = await withAllErrors(value, async (one) =>
    orLocate(await readRun(one, options), document, { where }),
  );
  for (const { spec } of run.jobs) rejectUnpassedVariables(spec, context);
  return { ...run, uploads, whole };
}

function templateSource(context: CommandContext<FlowRunArgs>): Source {
  const { type } = context.args;
  if (type === undefined)
    throw new UsageError("no flow specified", "nl flow run FILE, or --type NAME");
  if (context.args.here) {
    const hint = `review it first: nl template render ${type} >flow.yaml`;
    throw new UsageError("--here cannot be used with --type", hint);
  }
  const document = { value: { type }, written: () => null, lineOf: () => 0 };
  return { document, where: `template ${type}`, uploads: new Uploads(context) };
}

/** Of several schedules, the one that `--schedule` names is read, or else the one named `flow`. */
async function fileSource(
  file: string,
  context: CommandContext<FlowRunArgs>,
  flow: string,
): Promise<Source> {
  const { hasSchedules, selectSchedule } = await import(
    "../../engine/schedules/documents-reader.ts"
  );
  const where = inputName(file);
  if (orNull(() => statSync(file).isDirectory())) {
    const hint = "name the flow's own file; to rerun with what nl apply has stored, use --current";
    throw nlFailure("invalid_argument", `${where} is a directory`, hint);
  }
  const read = await readDocumentFile(file, context.world);
  const { schedule } = context.args;
  if (!hasSchedules(read.value)) {
    if (schedule !== undefined)
      throw new UsageError(`${where} has no schedules`, "omit --schedule");
    rejectOtherKind(read.value, file, ["templates", "run", "command"]);
    checkDocument(read, where, context.args);
    const uploads = new Uploads(context);
    // Before templates and values are applied: neither may name a directory of this machine.
    return { document: await uploads.packDocument(read, file), where, uploads, whole: read.value };
  }
  const choice = { name: schedule ?? flow, isRequired: schedule !== undefined };
  const one = { ...read, value: orLocate(selectSchedule(read.value, choice), read, { where }) };
  checkDocument(one, where, context.args);
  // As for `nl apply`, so that an unchanged directory has the hash that the schedule has.
  const uploads = new Uploads(context, "fixed-times");
  const document = await uploads.packDocument(one, file, { parts: ["templates", ...JOB_PARTS] });
  return { document, where, uploads, whole: read.value };
}
