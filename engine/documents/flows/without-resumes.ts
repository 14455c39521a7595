import { isMapping } from "../../lib/collections/is-mapping.ts";
import type { Fields } from "../document-error.ts";
import { mapping, STEP_PARTS } from "./each-job.ts";

/** The stored text of a schedule can have `resumes`, which has no effect and which files reject (ADR-0172). */
export function withoutResumes(document: Fields): Fields {
  return mapValues(mapping(omitResumes(document)), (value, field) => {
    if (field === "defaults") return omitResumes(value);
    const hasSteps = STEP_PARTS.includes(field) && isMapping(value);
    return hasSteps ? mapValues(value, omitResumes) : value;
  });
}

const mapValues = (fields: Fields, change: (value: unknown, field: string) => unknown): Fields =>
  Object.fromEntries(Object.entries(fields).map(([field, value]) => [field, change(value, field)]));

/** Validation still has to see a value that is no mapping. */
function omitResumes(fields: unknown): unknown {
  if (!isMapping(fields)) return fields;
  const { resumes: _, ...others } = fields;
  return others;
}
