import { OPTION_ROWS } from "../../schedules/model-definition.ts";
import { mapping } from "../flows/each-job.ts";
import { type SpecError, specError } from "../jobs/spec-error.ts";
import { parameterizedJobs } from "./parameterized-jobs.ts";
import { PLACEHOLDER } from "./placeholder.ts";

type Hints = Readonly<Record<string, string>>;

const WRITE_VALUE = "write the value itself";
const LIST_ITEMS = `pass the list as a parameter of type json: items: "\${list}"`;

/** These are resolved before the values are known, or a value must not choose them. */
const IN_JOB: Hints = {
  upload: "upload one directory, and use the parameter to choose a path in it",
  "array.items_file": LIST_ITEMS,
  "array.items_hash": LIST_ITEMS,
  type: "write the name of the template",
  unsafe_placeholders: WRITE_VALUE,
};

/** A description is free text, in which a placeholder stays as it is written. */
const OPTIONS = OPTION_ROWS.map(({ field }) => field).filter((field) => field !== "description");
const TIMING = ["cron", "every", "at", "timezone", ...OPTIONS, "paused"];

const AT_TOP: Hints = {
  ...IN_JOB,
  payload: "write a fixed path",
  ...Object.fromEntries(TIMING.map((field) => [field, WRITE_VALUE])),
};

/** The first placeholder in a field that takes no parameter, in any kind of file. */
export function fixedFieldError(document: unknown): SpecError | null {
  for (const { fields, path, isStep, names } of parameterizedJobs(document)) {
    for (const [field, hint] of Object.entries(isStep ? IN_JOB : AT_TOP)) {
      const value = field.split(".").reduce<unknown>((inner, key) => mapping(inner)[key], fields);
      const placeholders = JSON.stringify(value ?? "").matchAll(PLACEHOLDER);
      const [placeholder] = placeholders.find(([, name = ""]) => names.has(name)) ?? [];
      if (placeholder === undefined) continue;
      const message = `has ${placeholder}, but this field takes no parameter`;
      return specError([...path, field].join("."), message, hint);
    }
  }
  return null;
}
