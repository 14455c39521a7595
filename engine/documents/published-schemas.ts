import { z } from "zod";
import { jobFileSchema } from "./jobs/job-file-schema.ts";
import { SCHEDULE_DESCRIPTIONS } from "./schedules/field-descriptions.ts";

/** The documents that the REST API accepts, as OpenAPI publishes them. */

const jobFields = z.looseObject({
  ...jobFileSchema("publish").shape,
  type: z.string().optional().describe("Template that supplies the fields that are not set here"),
  parameters: z
    .record(z.string(), z.unknown())
    .optional()
    .describe("Template parameter values, by name"),
  payload: z.unknown().optional().describe("Input data for the template's job"),
});

const namedJobs = z.record(z.string(), jobFields.meta({ id: "JobDocument" }));

export const jobDocument = jobFields.extend({
  id: z.string().optional().describe("Job id; reuse it to retry the same submission safely"),
});

const flowParameters = z.union([z.array(z.looseObject({})), z.record(z.string(), z.unknown())]);

export const flowDocument = z.looseObject({
  name: z.string().optional(),
  type: z.string().optional().describe("Template that supplies the jobs; use instead of `jobs`"),
  parameters: flowParameters.optional().describe(SCHEDULE_DESCRIPTIONS.parameters),
  defaults: z.looseObject({}).optional().describe(SCHEDULE_DESCRIPTIONS.defaults),
  jobs: namedJobs.optional().describe("Jobs by name; `after` refers to these names"),
  finally: namedJobs.optional().describe("Jobs that run after all others, whatever their outcome"),
  timeout: z
    .string()
    .optional()
    .describe("Maximum time until the `finally` jobs start, such as 3h"),
});

const textOrNumber = z.union([z.string(), z.number()]);

const SCHEDULE_TYPES: Readonly<Record<keyof typeof SCHEDULE_DESCRIPTIONS, z.ZodType>> = {
  cron: z.string(),
  every: z.string(),
  at: z.string(),
  timezone: z.string(),
  overlap: z.string(),
  catch_up: textOrNumber,
  jitter: textOrNumber,
  alert: z.strictObject({ no_success_for: textOrNumber, running_for: textOrNumber }).partial(),
  paused: z.boolean(),
  parameters: flowParameters,
  defaults: z.looseObject({}),
  jobs: namedJobs,
  finally: namedJobs,
};

export const scheduleDocument = jobFields.extend(
  Object.fromEntries(
    Object.entries(SCHEDULE_DESCRIPTIONS).map(([name, description]) => [
      name,
      SCHEDULE_TYPES[name as keyof typeof SCHEDULE_TYPES].optional().describe(description),
    ]),
  ),
);
