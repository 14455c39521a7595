import { mapping } from "../../engine/documents/flows/each-job.ts";
import { FIELD_DESCRIPTIONS } from "../../engine/documents/jobs/field-descriptions.ts";
import { isReturnedJob, isScheduleRecord } from "../../engine/documents/returned-records.ts";
import { SETTINGS } from "../agent/settings/settings.ts";

export const KINDS = ["job", "flow", "apply", "template", "node"] as const;
export type FileKind = (typeof KINDS)[number];

/** Decides by the fields that only one kind of file has. A file without any is read as a job. */
export function detectFileKind(document: unknown): FileKind {
  const fields = mapping(document);
  const has = (...names: readonly string[]) => names.some((name) => Object.hasOwn(fields, name));
  if (isReturnedJob(document)) return "job";
  if (has("schedules", "templates") || isScheduleRecord(document)) return "apply";
  // A flow with a description is valid as both kinds, and released versions report a template.
  if (has("jobs", "finally", "defaults")) return has("description") ? "template" : "flow";
  if (has("type")) return "job";
  if (has("parameters", "description", "payload")) return "template";
  if (has("run", "command")) return "job";
  const names = Object.keys(fields);
  if (has("project") || String(names) === "resources") return "apply";
  const isSetting = (name: string): boolean => Object.hasOwn(SETTINGS, name);
  const hasOwnSetting = names.some(
    (one) => isSetting(one) && !Object.hasOwn(FIELD_DESCRIPTIONS, one),
  );
  return hasOwnSetting ? "node" : "job";
}
