import type {
  Approval,
  ArrayProgress,
  DataLocation,
  FailedRun,
  Job,
  JobData,
  JobOrigin,
  MeasuredUse,
  OutOfDate,
  RunChanges,
  TakeOver,
} from "../../proto/gen/nl/v1/jobs.ts";
import type { JobSpec } from "../../proto/gen/nl/v1/spec.ts";
import type { Values } from "../model/job-fields/field.ts";
import { JOB_STATES } from "../model/jobs/run-facts.ts";
import { ATTEMPT, USED } from "./attempt-record.ts";
import { builderOf } from "./build-record.ts";
import { definitionOf } from "./definition.ts";
import { elementSpec } from "./element-spec.ts";
import { JOB_USAGE } from "./live-usage-record.ts";
import {
  boolean,
  Column,
  choiceOf,
  type JsonOf,
  listOf,
  number,
  recordOf,
  text,
  texts,
  time,
} from "./record-table.ts";
import { RUN_CAUSE } from "./run-notes.ts";

type Omitted =
  | "name"
  | "spec"
  | "arrayIndex"
  | "standing"
  | "submittedIndex"
  | "updatedIndex"
  | "submittedOrder"
  | "scheduleTimezone"
  | "hadOutputs"
  | "attemptNotes"
  | "replacedJob";

export const SPEC = new Column<JobSpec, JobSpec>({ shape: { kind: "spec" } });
const DEFINITION = new Column<Values, Values>({ shape: { kind: "definition" } });

const ELEMENTS = recordOf<ArrayProgress>()({
  total: number,
  created: number,
  completed: number,
  failed: number,
  cancelled: number,
});

export const OUT_OF_DATE = recordOf<OutOfDate>()({
  becauseOf: texts.describe("The dependencies that have run again, or are out of date themselves"),
  wasForced: boolean.describe("It ran before they had completed, and must run again"),
});

export const RUN_CHANGES = recordOf<RunChanges>()({
  schedule: text,
  date: text.describe("Selects the scheduled time with --date"),
  changedSteps: texts.describe("The steps that the schedule now defines differently"),
  isReplaced: boolean.describe("A backfill has started another run for this time"),
  flowId: text.describe("Empty for a run without a flow"),
  step: text.describe("For a job of a flow, its step"),
  takeOver: recordOf<TakeOver>()({
    newOwner: text,
    command: text.describe("Starts the run again as the new owner"),
  })
    .describe("Set if the schedule has another owner than the run")
    .optional(),
}).describe("What has happened to a scheduled run since it started; not in lists");

const ORIGIN = recordOf<JobOrigin>()({
  flowId: text.describe("The flow that the job's run began with, if any"),
  name: text.describe("The name of the schedule or flow"),
  timezone: text.describe("The time zone of the schedule, if any"),
});

const APPROVAL = recordOf<Approval>()({
  requestedAt: time,
  decision: text.describe("approved or rejected; empty until a user has decided"),
  decidedBy: text.describe("The user who decided, such as user/alice"),
  decidedAt: time.zeroAsNull(),
});

const JOB_FIELDS = {
  id: text,
  name: text.computed(displayName),
  state: choiceOf(JOB_STATES),
  reason: text,
  exitCode: number.nullable(),
  signal: text,
  node: text.zeroAsNull().from("nodeId"),
  by: text.from("principal").describe("The submitter, such as user/alice"),
  submittedAt: time.zeroAsNull(),
  startedAt: time.zeroAsNull(),
  finishedAt: time.zeroAsNull(),
  detail: text,
  waitingFor: text.describe("Why a pending job is waiting"),
  approval: APPROVAL.describe("For a job with approve, once its dependencies are met").optional(),
  cancelledBy: text.describe("The user who cancelled it, such as user/alice").omitZero(),
  flow: text.describe("The flow that the job belongs to").omitZero(),
  rerunOf: text.describe("The job that this job reruns").omitZero(),
  newerRun: text.describe("The latest run of this job, if that is another job").optional(),
  outOfDate: OUT_OF_DATE.describe("Set if the job's step is out of date; not in lists")
    .optional()
    .computed(({ standing }: Job) => standing?.outOfDate),
  runChanges: RUN_CHANGES.optional().computed(({ standing }: Job) => standing?.runChanges),
  failedRun: recordOf<FailedRun>()({
    flowId: text.describe("The newest flow of the run"),
    reason: text.describe("Such as: step load has not run"),
  })
    .describe("Set while the job's flow has failed; in lists, only in that of /v1/attention")
    .optional(),
  origin: ORIGIN.describe(
    "The schedule or flow of the job; set for a scheduled job, in an overview, and in events with latestRuns",
  ).optional(),
  schedule: text.describe("The schedule that started the job or its original").optional(),
  stateThen: choiceOf(["pending", "running"])
    .optional()
    .describe("In a list for a past time, the state that the job had then"),
  nodeThen: text
    .optional()
    .describe("The node that it ran on then; empty if it was pending, or is an array"),
  runCause: RUN_CAUSE,
  scheduledAt: time.describe("The time that the scheduled run stands for").optional(),
  array: text.describe("The array that the job is an element of").omitZero(),
  arrayIndex: number.optional().computed((job: Job) => (job.array ? job.arrayIndex : undefined)),
  arrayItem: text.describe("The item of an element").optional(),
  elements: ELEMENTS.describe("The progress of an array that has started").optional(),
  used: recordOf<MeasuredUse>()(USED)
    .describe("What the latest attempt used, once it has ended")
    .optional(),
  spec: SPEC.nullable().computed(printedSpec),
  definition: DEFINITION.nullable().computed(printedDefinition),
};

export const JOB = recordOf<Job, Omitted | "attempts" | "data">()(JOB_FIELDS, "Job");

const DATA_LOCATION = recordOf<DataLocation>()({
  content: choiceOf(["upload", "output", "files", "excerpt"]),
  attempt: number.describe("0 for an upload"),
  sizeBytes: number,
  holders: texts.describe("Nodes, and object-store; empty if it is no longer available"),
  trimmed: boolean.describe("A copy was deleted to free disk space"),
});

export const JOB_WITH_ATTEMPTS = recordOf<Job, Omitted>()(
  {
    ...JOB_FIELDS,
    attempts: listOf(ATTEMPT),
    data: listOf(DATA_LOCATION)
      .orElse([])
      .via(({ locations }: JobData) => locations)
      .describe("Where the job's upload, output and artifacts are stored"),
    live: JOB_USAGE.describe("What a running job uses now; only from nl inspect")
      .optional()
      .computed((_: Job) => undefined),
  },
  "JobWithAttempts",
);

export type JobRecord = JsonOf<typeof JOB>;
export type JobDetail = JsonOf<typeof JOB_WITH_ATTEMPTS>;

/** A job as lists show it, without attempts. */
export const jobRecord = builderOf(JOB);
export const jobDetail = builderOf(JOB_WITH_ATTEMPTS);

function displayName({ spec }: Job): string {
  return spec === undefined || spec.name === "" ? (spec?.command ?? []).join(" ") : spec.name;
}

function printedSpec({ spec, array }: Job): JobSpec | undefined {
  return spec && array !== "" ? elementSpec(spec) : spec;
}

function printedDefinition(job: Job): Values | undefined {
  const spec = printedSpec(job);
  return spec && definitionOf(spec);
}
