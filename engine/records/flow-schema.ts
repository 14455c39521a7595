import { z } from "zod";
import { job } from "./job-schema.ts";
import { number, oneOf, text, texts, time } from "./schema-parts.ts";

export const flow = z
  .strictObject({
    id: text,
    name: text,
    schedule: text.describe("The schedule that started the flow, if any"),
    state: oneOf(["running", "completed", "failed", "cancelled"]),
    counts: z.record(text, number).describe("The number of jobs in each state"),
    by: text,
    submittedAt: time,
  })
  .meta({ id: "Flow" });

const step = z.strictObject({ name: text, after: texts, job: job.nullable() });

export const flowWithSteps = z.strictObject({
  flow: flow.nullable(),
  steps: z.array(step),
  index: number,
});

export type FlowRecord = z.infer<typeof flow>;
export type StepRecord = z.infer<typeof step>;
export type FlowDetail = z.infer<typeof flowWithSteps>;
