import { z } from "zod";
import type {
  Approval,
  ArrayProgress,
  Attempt,
  JobOrigin,
  MeasuredUse,
} from "../../proto/gen/nl/v1/jobs.ts";
import { jobFileSchema } from "../documents/jobs/job-file-schema.ts";
import { JOB_STATES } from "../model/jobs/run-facts.ts";
import { jobUsage } from "./live-usage-schema.ts";
import {
  boolean,
  measured,
  number,
  oneOf,
  runCause,
  type ShapeOf,
  text,
  texts,
  time,
} from "./schema-parts.ts";
import { spec } from "./spec-schema.ts";

const used = z.strictObject({
  peakMemoryBytes: measured,
  cpuTimeMillis: measured,
  throttledMillis: measured,
} satisfies ShapeOf<MeasuredUse>);

const files = z.strictObject({
  patterns: z.array(
    z.strictObject({
      pattern: text,
      storedCount: number.describe("The written files, and the leftovers that were passed on"),
      storedBytes: number,
      writtenCount: number,
      writtenBytes: number,
      leftoverCount: number,
      leftoverBytes: number,
      unchangedCount: number,
      unchangedBytes: number,
      skippedCount: number.describe("The files that nl could not keep"),
      skippedBytes: number,
      linkCount: number.describe("The links to directories that nl did not follow"),
    }),
  ),
  notWritten: z.array(
    z.strictObject({
      kind: text.describe(
        "Stored: resumed. Left out: unchanged, link, omitted (leftovers), earlier (of another run), touched (possibly rewritten)",
      ),
      count: number,
      names: z.array(text).describe("The first few, if the caller may list the job's files"),
    }),
  ),
});

const attempt = z
  .strictObject({
    id: text,
    number,
    nodeId: text,
    fence: number,
    state: oneOf(["assigned", "starting", "running", "exited", "declined", "lost"]),
    cause: text.describe("Why the attempt was started"),
    end: text.describe("How the attempt ended"),
    exitCode: number.nullable(),
    signal: text,
    detail: text,
    assignedAt: time.nullable(),
    startedAt: time.nullable(),
    finishedAt: time.nullable(),
    stdoutBytes: number,
    stderrBytes: number,
    outputAtLeast: boolean.describe("The byte counts are lower bounds"),
    driver: text,
    imageDigest: text.nullable().describe("The ID of the container image that ran"),
    ...used.shape,
    memoryBytes: number.nullable().describe("The memory reserved, if the job has memory_max"),
    reserved: z
      .record(text, z.array(text))
      .describe("The ids of the GPUs (gpu) and named units that a live attempt holds"),
    files: files.optional().describe("What became of the matches of `artifacts`"),
    limits: z
      .strictObject({ memory: text.optional(), cpu: text.optional(), pids: text.optional() })
      .optional()
      .describe("How each limit that the job specifies was enforced: kernel or none"),
  } satisfies ShapeOf<Omit<Attempt, "receivedInput">>)
  .meta({ id: "Attempt" });

const elements = z.strictObject({
  total: number,
  created: number,
  completed: number,
  failed: number,
  cancelled: number,
} satisfies ShapeOf<ArrayProgress>);

export const outOfDate = z.strictObject({
  becauseOf: texts.describe("The dependencies that have run again, or are out of date themselves"),
  wasForced: z.boolean().describe("It ran before they had completed, and must run again"),
});

export const runChanges = z
  .strictObject({
    schedule: text,
    date: text.describe("Selects the scheduled time with --date"),
    changedSteps: texts.describe("The steps that the schedule now defines differently"),
    isReplaced: z.boolean().describe("A backfill has started another run for this time"),
    flowId: text.describe("Empty for a run without a flow"),
    step: text.describe("For a job of a flow, its step"),
    takeOver: z
      .strictObject({
        newOwner: text,
        command: text.describe("Starts the run again as the new owner"),
      })
      .describe("Set if the schedule has another owner than the run")
      .optional(),
  })
  .describe("What has happened to a scheduled run since it started; not in lists");

const origin = z.strictObject({
  flowId: text.describe("The flow that the job's run began with, if any"),
  name: text.describe("The name of the schedule or flow"),
  timezone: text.describe("The time zone of the schedule, if any"),
} satisfies ShapeOf<JobOrigin>);

const approval = z.strictObject({
  requestedAt: time,
  decision: text.describe("approved or rejected; empty until a user has decided"),
  decidedBy: text.describe("The user who decided, such as user/alice"),
  decidedAt: time.nullable(),
} satisfies ShapeOf<Approval>);

const definition = jobFileSchema("publish").meta({
  id: "JobDefinition",
  description: "The job as a job file, without default values",
});

const jobFields = z.strictObject({
  id: text,
  name: text,
  state: oneOf(JOB_STATES),
  reason: text,
  exitCode: number.nullable(),
  signal: text,
  node: text.nullable(),
  by: text.describe("The submitter, such as user/alice"),
  submittedAt: time.nullable(),
  startedAt: time.nullable(),
  finishedAt: time.nullable(),
  detail: text,
  waitingFor: text.describe("Why a pending job is waiting"),
  approval: approval
    .describe("For a job with approve, once its dependencies are met")
    .exactOptional(),
  cancelledBy: text.describe("The user who cancelled it, such as user/alice").exactOptional(),
  flow: text.describe("The flow that the job belongs to").exactOptional(),
  rerunOf: text.describe("The job that this job reruns").exactOptional(),
  newerRun: text.describe("The latest run of this job, if that is another job").exactOptional(),
  outOfDate: outOfDate.describe("For one job whose step is out of date").exactOptional(),
  runChanges: runChanges.exactOptional(),
  failedRun: z
    .strictObject({
      flowId: text.describe("The newest flow of the run"),
      reason: text.describe("Such as: step load has not run"),
    })
    .describe("For one job, and in the list of what needs attention, while its flow has failed")
    .exactOptional(),
  origin: origin
    .describe("Of a scheduled job, in an overview, and in events with latestRuns")
    .exactOptional(),
  schedule: text.describe("The schedule that started the job or its original").exactOptional(),
  stateThen: oneOf(["pending", "running"]).optional().describe("In a list for a past time"),
  nodeThen: text.optional().describe("Empty if it was pending, or is an array"),
  runCause,
  scheduledAt: time.describe("The time that the scheduled run stands for").exactOptional(),
  array: text.describe("The array that the job is an element of").exactOptional(),
  arrayIndex: number.exactOptional(),
  arrayItem: text.describe("The item of an element").exactOptional(),
  elements: elements.describe("The progress of an array that has started").exactOptional(),
  used: used.describe("What the latest attempt used, once it has ended").exactOptional(),
  spec: spec.nullable(),
  definition: definition.nullable(),
});

export const job = jobFields.meta({ id: "Job" });

const dataLocation = z.strictObject({
  content: oneOf(["upload", "output", "files", "excerpt"]),
  attempt: number.describe("0 for an upload"),
  sizeBytes: number,
  holders: z.array(text).describe("Nodes, and object-store; empty if it is no longer available"),
  trimmed: boolean.describe("A copy was deleted to free disk space"),
});

export const jobWithAttempts = jobFields
  .extend({
    attempts: z.array(attempt),
    data: z.array(dataLocation).describe("Where the job's upload, output and artifacts are stored"),
    live: jobUsage.describe("What a running job uses now; only from nl inspect").exactOptional(),
  })
  .meta({ id: "JobWithAttempts" });

export type AttemptRecord = z.infer<typeof attempt>;
export type JobRecord = z.infer<typeof job>;
export type JobDetail = z.infer<typeof jobWithAttempts>;
