import { JOB_PARTS } from "../../engine/documents/flows/each-job.ts";
import { FIELD_DESCRIPTIONS } from "../../engine/documents/jobs/field-descriptions.ts";
import { nearest } from "../../engine/lib/nearest.ts";
import { type NlError, nlError } from "../../engine/model/error-code.ts";
import type { Invocation } from "../cli/invocation.ts";
import { NlFailure } from "../cli/nl-failure.ts";
import type { World } from "../cli/world.ts";
import { locateError } from "../jobs/submit/locate-error.ts";
import { nameOf, readDocumentFile } from "../jobs/submit/spec-file.ts";
import { withTypes } from "../templates/typed-jobs.ts";
import { Uploads } from "../uploads/uploads.ts";
import type { DesiredResource, Section } from "./desired-resource.ts";
import { SECTIONS } from "./sections.ts";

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
  asked: { readonly invocation: Invocation; readonly world: World },
): Promise<DesiredResources> {
  const where = nameOf(file);
  const uploads = new Uploads(asked, "fixed-times");
  const read = await readDocumentFile(file, asked.world);
  const packed = await uploads.packDocument(read, file, ["templates", ...JOB_PARTS]);
  const document = await withTypes(packed, { ...asked, where });
  const resources: NamedResource[] = [];
  const parts = entriesOf(document.value, where, "schedules:");
  if (parts.some(([part]) => part === "jobs")) throw new NlFailure(aFlow(file, where));
  for (const [part, entries] of parts) {
    const section = SECTIONS.get(part);
    if (section === undefined) throw new NlFailure(unknownPart(part, file, where));
    const things = entriesOf(
      entries,
      `${where}: ${part}`,
      `use the name of each ${section.noun} as its key`,
    );
    for (const [name, value] of things) {
      const written = (path: readonly string[]) => document.written([part, name, ...path]);
      const resource = await section.read(name, value, written);
      if (!resource.ok) throw locateError(document, [part, name], { where, fault: resource.error });
      resources.push({ section, name, resource: resource.value });
    }
  }
  return { resources, uploads };
}

function entriesOf(value: unknown, where: string, example: string): [string, unknown][] {
  if (typeof value === "object" && value !== null && !Array.isArray(value)) {
    return Object.entries(value);
  }
  throw new NlFailure(nlError("invalid_spec", `${where}: must be a mapping`, example));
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
