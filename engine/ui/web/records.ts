import type { Job } from "../../client/client.ts";
import type { Values } from "../../model/job-fields/field.ts";
import type { FlowRecord } from "../../records/flow-record.ts";
import type { JobDetail, JobRecord } from "../../records/job-record.ts";
import type { AttentionRecord } from "../../records/overview-record.ts";
import type { Attention } from "../view/problems.ts";
import { runDate, runDuration } from "../view/runs/run-text.ts";
import { ATTENTION_PLAN, JOB_PLAN, type Plan, type Step } from "./record-plans.ts";

/** Events add the position in the order of submission. */
export type JobRow = JobRecord & Partial<Pick<Job, "submittedOrder">>;

/** What a record omits if it does not apply. */
const UNSET = {
  flow: "",
  rerunOf: "",
  array: "",
  arrayIndex: 0,
  submittedOrder: 0,
  updatedIndex: 0,
};

/** Converts a job from the REST API or from an event to the type that the screens use. */
export function jobFromRecord(record: JobRow & Partial<JobDetail>): Job {
  const attempts = (record.attempts ?? []).map(({ files: _, reserved, ...attempt }) => ({
    ...attempt,
    reserved: { units: Object.entries(reserved).map(([name, ids]) => ({ name, ids })) },
  }));
  const data = record.data && { locations: record.data };
  const fields = { ...UNSET, ...record, attempts, data, spec: record.spec ?? undefined };
  const job = convert(JOB_PLAN, fields) as Job;
  // Records have timestamps instead of log indexes, and both sort the same way.
  job.submittedIndex = job.submittedAt;
  return job;
}

export const attentionFromRecord = (record: AttentionRecord) =>
  follow(ATTENTION_PLAN, record) as Attention;

function follow(plan: Plan | undefined, json: unknown): unknown {
  if (plan === undefined) return json;
  if (Array.isArray(json)) return json.map((item) => follow(plan, item));
  if (plan === "time") return Date.parse(json as string);
  if (plan === "job") return jobFromRecord(json as JobRow);
  return convert(plan, { ...(json as Values) });
}

/** Changes `fields` in place, because a list can have 50,000 jobs. */
function convert(steps: readonly Step[], fields: Record<string, unknown>): unknown {
  for (const { key, source = key, zero, plan } of steps) {
    const json = fields[key];
    if (json !== undefined) fields[source] = json === null ? zero : follow(plan, json);
  }
  return fields;
}

/** The scheduled time and the duration of a flow. */
export function flowTimeTexts(flow: FlowRecord, now: number): { date: string; took: string } {
  const millis = (time?: string): number | undefined =>
    time === undefined ? undefined : Date.parse(time);
  const times = { startedAt: millis(flow.startedAt), finishedAt: millis(flow.finishedAt) };
  return { date: runDate(millis(flow.scheduledAt), flow.timezone), took: runDuration(times, now) };
}
