import type { SpecDocument } from "../../engine/documents/document-error.ts";
import { JOB_PARTS, mapping } from "../../engine/documents/flows/each-job.ts";
import { FIELD_DESCRIPTIONS } from "../../engine/documents/jobs/field-descriptions.ts";
import { isScheduleRecord } from "../../engine/documents/returned-records.ts";
import type { FindTemplate } from "../../engine/documents/templates/typed-jobs.ts";
import { isMapping } from "../../engine/lib/is-mapping.ts";
import { nearest } from "../../engine/lib/nearest.ts";
import { ok } from "../../engine/lib/result.ts";
import { type NlError, nlError } from "../../engine/model/error-code.ts";
import { orderByNeeds } from "../../engine/model/triggers/order-by-needs.ts";
import { NlFailure, nlFailure } from "../cli/nl-failure.ts";
import type { CommandContext } from "../cli/world.ts";
import { inputName, readDocumentFile } from "../jobs/submit/spec-file.ts";
import { checkParameters } from "../templates/check-parameters.ts";
import { clusterTemplates, orLocate } from "../templates/typed-jobs.ts";
import { Uploads } from "../uploads/uploads.ts";
import type { DesiredResource, Section } from "./desired-resource.ts";
import { schedules } from "./schedules.ts";
import { SECTIONS } from "./sections.ts";
import { parseTemplateIn } from "./templates.ts";

export type NamedResource = {
  readonly section: Section;
  readonly name: string;
  readonly resource: DesiredResource;
};

type DesiredResources = {
  readonly resources: readonly NamedResource[];
  /** Uploads that the file's jobs refer to. They must be sent before the changes are applied. */
  readonly uploads: Uploads;
};

/** Reads every resource in the file. Reports the first validation error with its location. */
export async function readDesiredResources(
  file: string,
  context: CommandContext,
): Promise<DesiredResources> {
  const uploads = new Uploads(context, "fixed-times");
  const read = await readDocumentFile(file, context.world);
  checkParameters(read, inputName(file), context.world);
  const document = await uploads.packDocument(read, file, APPLY_PARTS);
  return { resources: await resourcesIn(document, file, clusterTemplates(context)), uploads };
}

export const APPLY_PARTS = ["templates", ...JOB_PARTS];

/** `others` finds the templates that the document does not define. */
export async function resourcesIn(
  document: SpecDocument,
  file: string,
  others: FindTemplate,
): Promise<readonly NamedResource[]> {
  const where = inputName(file);
  const find: FindTemplate = async (name) => {
    // A template in the document overrides the cluster's, which may be older.
    const own = mapping(mapping(document.value)["templates"]);
    if (!Object.hasOwn(own, name)) return others(name);
    const keyPath = ["templates", name];
    const read = await parseTemplateIn(own[name], (path) =>
      document.written([...keyPath, ...path]),
    );
    return ok({ template: orLocate(read, document, { where, keyPath }), version: "" });
  };
  if (isScheduleRecord(document.value)) {
    const name = String(document.value["name"]);
    const read = await schedules.read(name, document.value, { written: document.written, find });
    return [{ section: schedules, name, resource: orLocate(read, document, { where }) }];
  }
  const resources: NamedResource[] = [];
  const parts = mappingEntries(document.value, where, "schedules:");
  if (parts.some(([part]) => part === "jobs")) throw new NlFailure(aFlow(file, where));
  for (const [part, entries] of parts) {
    const section = SECTIONS.get(part);
    if (section === undefined) throw new NlFailure(unknownPart(part, file, where));
    const things = mappingEntries(
      entries,
      `${where}: ${part}`,
      `use the name of each ${section.noun} as its key`,
    );
    const named = new Map<string, NamedResource>();
    for (const [name, value] of things) {
      const written = (path: readonly string[]) => document.written([part, name, ...path]);
      const read = await section.read(name, value, { written, find });
      const resource = orLocate(read, document, { where, keyPath: [part, name] });
      named.set(name, { section, name, resource });
    }
    resources.push(...inOrder(named, `${where}: ${part}`));
  }
  return resources;
}

function inOrder(named: ReadonlyMap<string, NamedResource>, where: string): NamedResource[] {
  const order = orderByNeeds(named.keys(), (name) => named.get(name)?.resource.needs);
  if (order.ok) return order.value.flatMap((name) => named.get(name) ?? []);
  const message = `${where}: needs form a cycle: ${order.error.join(" -> ")}`;
  throw nlFailure("invalid_spec", message, "remove one of them from needs");
}

function mappingEntries(value: unknown, where: string, example: string): [string, unknown][] {
  if (isMapping(value)) {
    return Object.entries(value);
  }
  throw nlFailure("invalid_spec", `${where}: must be a mapping`, example);
}

const aFlow = (file: string, where: string): NlError =>
  nlError(
    "invalid_spec",
    `${where}: nl apply does not run jobs that have no schedule`,
    `nl flow run ${file}`,
  );

function unknownPart(part: string, file: string, where: string): NlError {
  const known = [...SECTIONS.keys()];
  const sentence = `${where}: unknown section ${part}`;
  if (Object.hasOwn(FIELD_DESCRIPTIONS, part)) {
    return nlError("invalid_spec", sentence, `to submit a single job: nl submit -f ${file}`);
  }
  const meant = nearest(part, known);
  const hint = meant === null ? `valid sections: ${known.join(", ")}` : `did you mean ${meant}?`;
  return nlError("invalid_spec", sentence, hint);
}
