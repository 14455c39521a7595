import { mapping } from "../../engine/documents/flows/each-job.ts";
import { PROJECT_NAME_HINT, projectNameError } from "../../engine/documents/project-name.ts";
import { isScheduleRecord } from "../../engine/documents/returned-records.ts";
import { nlFailure } from "../cli/nl-failure.ts";
import type { CommandContext } from "../cli/world.ts";
import { hasUsedShell } from "../jobs/submit/here.ts";
import { inputName, lineSuffix } from "../jobs/submit/locate-error.ts";
import { clusterTemplates } from "../templates/typed-jobs.ts";
import { Uploads } from "../uploads/uploads.ts";
import { readEach } from "../validate/all-errors.ts";
import { checkSchedules } from "../validate/check-schedules.ts";
import type { ApplyArgs } from "./apply.ts";
import { type NamedResource, type Section, subjectOf } from "./desired-resource.ts";
import {
  type FileDocument,
  type InputFile,
  inputDirectories,
  inputFiles,
  readStream,
  sourcesIn,
} from "./input-files.ts";
import { inNeedsOrder } from "./needs-order.ts";
import { FileOrigins } from "./origins/file-origins.ts";
import { resourcesIn, templatesIn, withPaths } from "./read-resources.ts";

export type ByName = ReadonlyMap<string, NamedResource>;

/** What a set of files defines. */
export type DesiredSet = {
  readonly project: string | undefined;
  readonly sections: ReadonlyMap<Section, ByName>;
};

export type DesiredFiles = DesiredSet & {
  /** What the jobs refer to. It must be sent before the changes are applied. */
  readonly uploads: Uploads;
  /** The directories that the command line names. */
  readonly directories: readonly string[];
  /** Absent for an edit, which leaves a schedule with the file that it has. */
  readonly origins?: FileOrigins;
  /** One document without a project, whose prune needs no confirmation. */
  readonly isSingleFile: boolean;
  /** False if no job takes values from the caller's shell. Absent if that is unknown. */
  readonly usesShell?: boolean;
};

/** Reads all files of the command line. Throws their errors with the locations. */
export async function readDesiredFiles(context: CommandContext<ApplyArgs>): Promise<DesiredFiles> {
  const read = (file: string): Promise<string> => readStream(file, context.world);
  const directories = inputDirectories(context);
  const files = inputFiles(context);
  const desired = await readDesired({ files, directories, read }, context);
  const inputs = { files: files.map(({ file }) => file), directories };
  return { ...desired, origins: new FileOrigins(inputs, context.world.env) };
}

/** Reads a text as if it were that file. */
export function readDesiredText(
  { file, text }: { readonly file: string; readonly text: string },
  context: CommandContext<ApplyArgs>,
): Promise<DesiredFiles> {
  const files = [{ file, isInDirectory: false }];
  return readDesired({ files, directories: [], read: async () => text }, context);
}

type Inputs = Pick<DesiredFiles, "directories"> & {
  readonly files: readonly InputFile[];
  readonly read: (file: string) => Promise<string>;
};

async function readDesired(
  { files, directories, read }: Inputs,
  context: CommandContext<ApplyArgs>,
): Promise<DesiredFiles> {
  const { args } = context;
  const uploads = new Uploads(context, "fixed-times");
  const sources: FileDocument[] = [];
  for (const one of files) {
    for (const source of await sourcesIn(await read(one.file), one)) {
      sources.push(await withPaths(source, { uploads, args }));
    }
  }
  if (sources.length === 0) {
    const hint = "to remove all schedules, write schedules: {}";
    throw nlFailure("invalid_spec", `${files[0]?.file} and any other files are empty`, hint);
  }
  const find = templatesIn(sources, clusterTemplates(context));
  const resources = (await readEach(sources, (source) => resourcesIn(source, find))).flat();
  const set = desiredSet(sources, resources, args.project ?? null);
  checkSchedules(resources, { all: resources, hasCluster: true });
  const isOne = sources.length === 1 && !files.some(({ isInDirectory }) => isInDirectory);
  const isSingleFile = isOne && set.project === undefined;
  return { ...set, uploads, directories, isSingleFile, usesShell: hasUsedShell(args) };
}

/** The same files, in which some resources have been read again. */
export function withResources(
  files: DesiredFiles,
  changed: readonly NamedResource[],
): DesiredFiles {
  const sections = new Map(
    [...files.sections].map(([section, named]) => [section, new Map(named)]),
  );
  for (const one of changed) sections.get(one.section)?.set(one.name, one);
  return { ...files, sections };
}

/** Checks what no single resource shows: duplicates, cycles, and the name of the project. */
export function desiredSet(
  sources: readonly FileDocument[],
  resources: readonly NamedResource[],
  projectFlag: string | null = null,
): DesiredSet {
  const sections = new Map<Section, Map<string, NamedResource>>();
  for (const one of resources) {
    const named = sections.getOrInsertComputed(one.section, () => new Map());
    const first = named.get(one.name);
    if (first !== undefined) {
      const message = `${subjectOf(one)} is already defined in ${first.location()}`;
      throw nlFailure("invalid_spec", message, "rename or remove one of them");
    }
    named.set(one.name, one);
  }
  for (const named of sections.values()) inNeedsOrder(named, new Map());
  return { project: projectOf(sources, projectFlag), sections };
}

function projectOf(sources: readonly FileDocument[], flag: string | null): string | undefined {
  const written = sources.flatMap(({ file, document }) => {
    // In a printed schedule, the field only reports its state.
    const name = isScheduleRecord(document.value) ? undefined : mapping(document.value)["project"];
    if (name === undefined) return [];
    return [{ name, where: inputName(file) + lineSuffix(document, ["project"]) }];
  });
  const [first, ...others] = [
    ...(flag === null ? [] : [{ name: flag, where: "--project" }]),
    ...written,
  ];
  if (first === undefined) return undefined;
  if (typeof first.name !== "string" || projectNameError(first.name) !== null) {
    throw nlFailure(
      "invalid_spec",
      `${first.where}: the project name is not valid`,
      PROJECT_NAME_HINT,
    );
  }
  const other = others.find(({ name }) => name !== first.name);
  if (other === undefined) return first.name;
  const message = `${other.where}: the project is ${other.name}, but ${first.name} in ${first.where}`;
  throw nlFailure("invalid_spec", message, "apply each project with its own command");
}
