import { isMapping } from "../lib/collections/is-mapping.ts";
import type { Values } from "../model/job-fields/field.ts";

/** Recognizes what nl printed or returned, by fields that no job or schedule file has. */

const has = (value: unknown, ...fields: readonly string[]): value is Values =>
  isMapping(value) && fields.every((field) => Object.hasOwn(value, field));

/** The output of `nl inspect`, or the `job` of a REST response. */
export function jobRecordIn(document: unknown): Values | null {
  const record = has(document, "api", "job") ? document["job"] : document;
  return has(record, "spec", "state") ? record : null;
}

export const isReturnedJob = (document: unknown): boolean =>
  has(document, "cpuMillis", "timeoutMillis") || jobRecordIn(document) !== null;

export const isScheduleRecord = (document: unknown): document is Values =>
  has(document, "name", "catchUpMax", "jobs");

/** Separates the id for a new job from its fields. The id in a record is that of the earlier job. */
export function splitJobId(document: Values): { readonly id: unknown; readonly fields: Values } {
  const { id, ...fields } = document;
  return jobRecordIn(document) === null ? { id, fields } : { id: undefined, fields: document };
}
