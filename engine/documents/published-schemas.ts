import { z } from "zod";
import { CRON_EXPRESSIONS_MAX } from "../lib/time/cron-list.ts";
import { OPTION_SCHEMAS, TRIGGER_SCHEMAS } from "../schedules/documents-parser.ts";
import { SCHEDULE_FIELDS } from "../schedules/model-definition.ts";
import { ACCEPT_SCHEMA } from "./accept-field.ts";
import { jobFileSchema, NUMBER_SCHEMAS } from "./jobs/job-file-schema.ts";
import { parameterSchema } from "./templates/template.ts";
import { shapeWithPlaceholders } from "./with-placeholders.ts";

/**
 * The documents that nl reads, as OpenAPI and `nl schema` publish them. They accept every valid
 * document; rules that involve several fields are left to the parsers.
 */

const accept = ACCEPT_SCHEMA.optional().describe(SCHEDULE_FIELDS.accept.description);
const specFields = jobFileSchema("publish").shape;
const plainFields = { ...specFields, accept };
const openFields: typeof specFields = { ...shapeWithPlaceholders(specFields), accept };
const { duration } = NUMBER_SCHEMAS;
const openTimeout = openFields["timeout"] ?? z.never();

const values = z.record(z.string(), z.unknown());
const declarations = z.array(parameterSchema.meta({ id: "ParameterDeclaration" }));

const templateUse = {
  type: z.string().optional().describe("Template that supplies the fields that are not set here"),
  parameters: values.optional().describe("Template parameter values, by name"),
  payload: z.unknown().optional().describe("Input data for the template's job"),
};

export const jobFile = z.strictObject({ ...plainFields, ...templateUse });

export const jobDocument = jobFile
  .extend({
    id: z.string().optional().describe("Job id; reuse it to retry the same submission safely"),
  })
  .meta({ id: "JobDocument", description: "A job, with the fields of a job file" });

const step = z
  .strictObject({ ...openFields, ...templateUse })
  .meta({ id: "StepDocument", description: "A job of a flow; its values may have placeholders" });

const steps = z.record(z.string(), step);
const flowParameters = z.union([declarations, values]);

const stepFields = {
  defaults: step.optional().describe(SCHEDULE_FIELDS.defaults.description),
  jobs: steps.optional().describe("Jobs by name; `after` refers to these names"),
  finally: steps.optional().describe("Jobs that run after all others, whatever their outcome"),
};

export const flowFile = z.strictObject({
  name: z.string().optional().describe("Flow name; does not have to be unique"),
  description: z.string().optional().describe("What the flow does, for `nl flow show`"),
  type: z.string().optional().describe("Template that supplies the jobs; use instead of `jobs`"),
  parameters: flowParameters.optional().describe(SCHEDULE_FIELDS.parameters.description),
  ...stepFields,
  timeout: openTimeout.describe("Maximum time until the `finally` jobs start, such as 3h"),
  notify: openFields["notify"] ?? z.never(),
  accept,
});

export const flowDocument = flowFile
  .extend({ values: values.optional().describe("Parameter values for this run, by name") })
  .meta({
    id: "FlowDocument",
    description: "A flow, with the fields of a flow file",
  });

export const templateFile = z.strictObject({
  parameters: declarations.optional().describe("The values that a submission can set"),
  payload: z.string().optional().describe("Where a payload goes: `stdin`, or the path of a file"),
  ...openFields,
  description: z.string().optional().describe("What the template does, for `nl template ls`"),
  ...stepFields,
});

export const templateDocument = templateFile.meta({
  id: "TemplateDocument",
  description: "A job or flow with parameters",
});

const SCHEDULE_TYPES: Readonly<Record<keyof typeof SCHEDULE_FIELDS, z.ZodType>> = {
  cron: z.union([z.string(), z.array(z.string()).min(1).max(CRON_EXPRESSIONS_MAX)]),
  every: duration,
  at: z.string(),
  timezone: z.string(),
  ...TRIGGER_SCHEMAS,
  ...OPTION_SCHEMAS,
  paused: z.boolean(),
  parameters: flowParameters,
  defaults: step,
  jobs: steps,
  finally: steps,
};

export const scheduleDocument = z
  .strictObject({
    ...jobFile.shape,
    notify: flowFile.shape.notify,
    timeout: openTimeout,
    ...Object.fromEntries(
      Object.entries(SCHEDULE_FIELDS).map(([name, { description }]) => [
        name,
        SCHEDULE_TYPES[name as keyof typeof SCHEDULE_TYPES].optional().describe(description),
      ]),
    ),
  })
  .meta({ id: "ScheduleDocument", description: "A schedule, with its job or jobs" });

export const projectField = z
  .string()
  .describe("Name of the set of files, which `nl apply --prune` covers");

/** The fields of every kind of file, for code that reads a file before its kind is known. */
export const anyDocument = z.strictObject({
  ...templateFile.shape,
  ...scheduleDocument.shape,
  project: projectField,
  templates: z.record(z.string(), templateFile),
  schedules: z.record(z.string(), scheduleDocument),
});

/** One value does not stand for these lists: `command: ls -l` would name a program with a space. */
export const ARGUMENT_LISTS: ReadonlySet<string> = new Set(["command", "entrypoint"]);

/** Keys that are free for anchors, wherever the other keys are fields. */
export const EXTENSION_KEY = /^x-/;
