import { warningTexts } from "../../engine/documents/checks.ts";
import type { FindTemplate } from "../../engine/documents/templates/typed-jobs.ts";
import { cleanLine } from "../../engine/lib/text/clean-text.ts";
import { lintWarnings } from "../../engine/schedules/documents-reader.ts";
import { type NamedResource, subjectOf } from "../apply/desired-resource.ts";
import { desiredSet } from "../apply/desired-set.ts";
import { type FileDocument, type InputFile, inputFiles } from "../apply/input-files.ts";
import { resourcesIn, templatesIn, templatesOf } from "../apply/read-resources.ts";
import { NlFailure } from "../cli/nl-failure.ts";
import type { CommandContext } from "../cli/world.ts";
import { readEach } from "./all-errors.ts";
import { builtInTemplates, checkFile, withoutCluster } from "./check-file.ts";
import { checkSchedules, reviewedOf } from "./check-schedules.ts";
import type { FileKind } from "./file-kind.ts";
import type { ValidateArgs } from "./validate.ts";

type Valid = { readonly file: string; readonly kind: FileKind };
type Read = Valid & { readonly sources: readonly FileDocument[] };
type Options = { readonly kind: FileKind | null; readonly onFailure: (failure: unknown) => void };

/**
 * Checks each file, and then the apply files as one set. Returns the valid files. An invalid one
 * is passed to `onFailure` and does not stop the others, so that one run reports them all.
 */
export async function checkFiles(
  context: CommandContext<ValidateArgs>,
  options: Options,
): Promise<readonly Valid[]> {
  const files = inputFiles(context);
  const read = await readOffline(files, context, options);
  const sources = read.flatMap((one) => one.sources);
  const shared = templatesIn(sources, builtInTemplates);
  const parsed: (Valid & { readonly resources: readonly NamedResource[] })[] = [];
  for (const one of read) {
    await resourcesOf(one, shared).then(
      (resources) => parsed.push({ ...one, resources }),
      options.onFailure,
    );
  }
  const resources = parsed.flatMap((one) => one.resources);
  const valid = parsed.filter((one) => {
    try {
      // A file's own schedules come last, because the other files may be alternatives.
      checkSchedules(one.resources, { all: [...resources, ...one.resources], hasCluster: false });
      return true;
    } catch (failure) {
      options.onFailure(failure);
      return false;
    }
  });
  const isLint = context.args.lint === true;
  const isSet = context.args.file !== undefined || files.some((one) => one.isInDirectory);
  const warn = (sentence: string): void => context.world.err(`warning: ${cleanLine(sentence)}\n`);
  if (isLint) resources.flatMap(reviewedOf).flatMap(lintWarnings).forEach(warn);
  try {
    desiredSet(parsed.length === read.length ? sources : [], resources);
  } catch (failure) {
    // Files that are merely listed may be alternatives, such as one for each environment.
    if (!isSet && failure instanceof NlFailure) warn(`to be applied together: ${failure.message}`);
    else options.onFailure(failure);
    return valid.filter(({ kind }) => !isSet || kind !== "apply");
  }
  if (isLint && isSet && parsed.length === files.length) unknownNeeds(resources).forEach(warn);
  return valid;
}

async function readOffline(
  files: readonly InputFile[],
  context: CommandContext<ValidateArgs>,
  { kind, onFailure }: Options,
): Promise<readonly Read[]> {
  const read: Read[] = [];
  for (const one of files) {
    await checkFile(one, kind, context).then((file) => read.push({ ...one, ...file }), onFailure);
  }
  const defined = read.flatMap(({ sources }) => sources).map(templatesOf);
  const offline = {
    ...context,
    kind: "apply",
    known: new Set(defined.flatMap(Object.keys)),
  } as const;
  return Array.fromAsync(read, async (one) => ({
    ...one,
    sources: await Array.fromAsync(one.sources, (source) => withoutCluster(source, offline)),
  }));
}

async function resourcesOf({ sources }: Read, shared: FindTemplate): Promise<NamedResource[]> {
  const find = templatesIn(sources, shared);
  const resources = (await readEach(sources, (one) => resourcesIn(one, find))).flat();
  desiredSet(sources, resources);
  return resources;
}

function unknownNeeds(resources: readonly NamedResource[]): readonly string[] {
  const names = new Set(resources.flatMap(({ name, resource }) => (resource.when ? name : [])));
  return resources.flatMap((one) => {
    const warnings = (one.resource.needs ?? [])
      .filter((name) => !names.has(name))
      .map((name) => `${subjectOf(one)} needs ${name}, which is not in these files`)
      .map((sentence) => ({ name: "unknown-need", sentence }) as const);
    return warningTexts(warnings, { accept: one.resource.reviewed?.accept, isLint: true });
  });
}
