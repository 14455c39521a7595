import { schedules } from "./schedules.ts";
import { templates } from "./templates.ts";
import type { Section } from "./wish.ts";

/** The sections of a file for `nl apply`, in the order in which they are applied. */
export const SECTIONS: ReadonlyMap<string, Section> = new Map([
  ["templates", templates],
  ["schedules", schedules],
]);
