import { JOB_PARTS, mapping } from "../../engine/documents/flows/each-job.ts";
import { FIELD_DESCRIPTIONS } from "../../engine/documents/jobs/field-descriptions.ts";
import { specError } from "../../engine/documents/jobs/spec-error.ts";
import { isScheduleRecord } from "../../engine/documents/returned-records.ts";
import type { FindTemplate } from "../../engine/documents/templates/typed-jobs.ts";
import { isMapping } from "../../engine/lib/collections/is-mapping.ts";
import { ok } from "../../engine/lib/result.ts";
import { nearest } from "../../engine/lib/text/nearest.ts";
import type { Args } from "../cli/args.ts";
import { type NlFailure, nlFailure } from "../cli/nl-failure.ts";
import {
  failureAt,
  inputName,
  lineSuffix,
  locateError,
  locationOf,
} from "../jobs/submit/locate-error.ts";
import { orLocate } from "../templates/typed-jobs.ts";
import type { Uploads } from "../uploads/uploads.ts";
import { readEach, withAllErrors } from "../validate/all-errors.ts";
import { checkDocument } from "../validate/check-document.ts";
import type { NamedResource, Section } from "./desired-resource.ts";
import type { FileDocument } from "./input-files.ts";
import { schedules } from "./schedules.ts";
import { SECTIONS } from "./sections.ts";
import { parseTemplateIn } from "./templates.ts";

export const APPLY_PARTS = ["templates", ...JOB_PARTS];

/** Checks the fields of a document, and resolves its paths. */
export async function withPaths(
  { file, document }: FileDocument,
  { uploads, args }: { readonly uploads: Uploads; readonly args: Args },
): Promise<FileDocument> {
  checkDocument(document, inputName(file), args);
  const packed = await uploads.packDocument(document, file, { parts: APPLY_PARTS });
  return { file, document: packed, asWritten: document.value };
}

export const templatesOf = ({ document }: FileDocument): Readonly<Record<string, unknown>> =>
  mapping(mapping(document.value)["templates"]);

/** A template in the documents overrides those that `others` finds, which may be older. */
export function templatesIn(sources: readonly FileDocument[], others: FindTemplate): FindTemplate {
  const byName = new Map(
    sources.flatMap((source) => Object.keys(templatesOf(source)).map((name) => [name, source])),
  );
  return async (name) => {
    const source = byName.get(name);
    if (source === undefined) return others(name);
    const { document, file } = source;
    const keyPath = ["templates", name];
    const written = (path: readonly string[]) => document.written([...keyPath, ...path]);
    const read = await parseTemplateIn(templatesOf(source)[name], written);
    const template = orLocate(read, document, { where: inputName(file), keyPath });
    return ok({ template, version: "" });
  };
}

/** Reads every resource of a document. Throws its errors with their locations. */
export async function resourcesIn(
  source: FileDocument,
  find: FindTemplate,
): Promise<NamedResource[]> {
  return await readEach(entriesOf(source), (entry) =>
    withAllErrors(
      entry.value,
      (value) => readEntry({ ...entry, value }, source, find),
      entry.keyPath.length,
    ),
  );
}

type Entry = {
  readonly section: Section;
  readonly name: string;
  readonly value: unknown;
  readonly keyPath: readonly string[];
};

function entriesOf(source: FileDocument): readonly Entry[] {
  const { document, file } = source;
  const { value: whole } = document;
  if (isScheduleRecord(whole)) {
    return [{ section: schedules, name: String(whole["name"]), value: whole, keyPath: [] }];
  }
  const entries = (value: unknown, path: readonly string[], hint: string) => {
    if (isMapping(value)) return Object.entries(value);
    const error = specError("", "must be a mapping", hint);
    throw locateError(document, path, { where: inputName(file), error });
  };
  const parts = entries(whole, [], "schedules:").filter(([part]) => part !== "project");
  if (parts.some(([part]) => part === "jobs")) throw unknownPart("jobs", source);
  return parts.flatMap(([part, named]) => {
    const section = SECTIONS.get(part);
    if (section === undefined) throw unknownPart(part, source);
    const hint = `use the name of each ${section.noun} as its key, or write ${part}: {}`;
    return entries(named, [part], hint).map(([name, value]) => ({
      section,
      name,
      value,
      keyPath: [part, name],
    }));
  });
}

async function readEntry(
  entry: Entry,
  source: FileDocument,
  templates: FindTemplate,
): Promise<NamedResource> {
  const { section, name, value, keyPath } = entry;
  const { document, file } = source;
  const where = inputName(file);
  const storedTemplates = new Set<string>();
  const find: FindTemplate = async (type) => {
    const found = await templates(type);
    if (found.ok && found.value.version !== "") storedTemplates.add(type.replace(/@.*/, ""));
    return found;
  };
  const written = (path: readonly string[]) => document.written([...keyPath, ...path]);
  const read = await section.read(name, value, { written, find });
  if (!read.ok && read.error.kind === "refused") {
    const { code, message, hint } = read.error.error;
    throw failureAt(locationOf(document, keyPath, where), nlFailure(code, message, hint));
  }
  const resource = orLocate(read, document, { where, keyPath });
  const location = (): string =>
    where + lineSuffix(document, keyPath.length > 0 ? keyPath : ["name"]);
  const asWritten = keyPath.reduce((outer, key) => mapping(outer)[key], source.asWritten);
  const withValue = (other: unknown) => readEntry({ ...entry, value: other }, source, templates);
  return { section, name, resource, file, value, asWritten, withValue, location, storedTemplates };
}

function unknownPart(part: string, { document, file }: FileDocument): NlFailure {
  const invalid = (sentence: string, hint: string): NlFailure =>
    nlFailure(
      "invalid_spec",
      `${inputName(file)}${lineSuffix(document, [part])}: ${sentence}`,
      hint,
    );
  if (part === "jobs") {
    return invalid("nl apply does not run jobs that have no schedule", `nl flow run ${file}`);
  }
  const sentence = `unknown section ${part}`;
  if (Object.hasOwn(FIELD_DESCRIPTIONS, part)) {
    return invalid(sentence, `to submit a single job: nl submit -f ${file}`);
  }
  const known = [...SECTIONS.keys(), "project"];
  const meant = nearest(part, known);
  const valid = `valid sections: ${known.join(", ")}; for anchors, use x-${part}`;
  return invalid(sentence, meant === null ? valid : `did you mean ${meant}?`);
}
