import type { FlowInfo, FlowStep } from "../../proto/gen/nl/v1/flows.ts";
import type { FlowRecord, StepRecord } from "./flow-schema.ts";
import { jobRecord } from "./job-record.ts";

export const flowRecord = ({ principal, submittedAt, ...flow }: FlowInfo): FlowRecord => ({
  ...flow,
  by: principal,
  submittedAt: new Date(submittedAt).toISOString(),
});

export const stepRecord = ({
  name,
  after,
  job,
  isFinally,
  allowFailure,
}: FlowStep): StepRecord => ({
  name,
  after,
  finally: isFinally,
  allowFailure,
  job: job === undefined ? null : jobRecord(job),
});
