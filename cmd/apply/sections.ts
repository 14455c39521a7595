import type { Section } from "./desired-resource.ts";
import { namedResources } from "./named-resources.ts";
import { schedules } from "./schedules.ts";
import { templates } from "./templates.ts";

/** The sections of a file for `nl apply`, in the order in which they are applied. */
export const SECTIONS: ReadonlyMap<string, Section> = new Map([
  ["resources", namedResources],
  ["templates", templates],
  ["schedules", schedules],
]);
