import { z } from "zod";
import { FIELD_DESCRIPTIONS } from "../../documents/jobs/field-descriptions.ts";
import { SCHEDULE_DESCRIPTIONS } from "../../documents/schedules/field-descriptions.ts";

/** What people send as documents, for its description; `engine/documents` judges them. */

const TYPE_WORDS = {
  type: "Template that supplies the fields that are not set here",
  parameters: "Template parameter values, by name",
  payload: "Input data for the template's job",
} as const;

const fields = (words: Readonly<Record<string, string>>) =>
  z.looseObject(
    Object.fromEntries(
      Object.entries(words).map(([name, text]) => [name, z.unknown().optional().describe(text)]),
    ),
  );

export const jobDocument = fields({ ...FIELD_DESCRIPTIONS, ...TYPE_WORDS });

export const scheduleDocument = fields({
  ...SCHEDULE_DESCRIPTIONS,
  ...FIELD_DESCRIPTIONS,
  ...TYPE_WORDS,
});

export const flowDocument = z.looseObject({
  name: z.string().optional(),
  jobs: z.record(z.string(), jobDocument).describe("by their names, which `after` uses"),
});
