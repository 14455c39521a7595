import type { FlowInfo, FlowStep, GetFlowResponse } from "../../proto/gen/nl/v1/flows.ts";
import { builderOf } from "./build-record.ts";
import { JOB, OUT_OF_DATE, RUN_CHANGES } from "./job-record.ts";
import {
  boolean,
  choiceOf,
  type JsonOf,
  listOf,
  mappingOf,
  number,
  recordOf,
  text,
  texts,
  time,
} from "./record-table.ts";
import { REMARKS } from "./run-notes.ts";

export const FLOW = recordOf<FlowInfo>()(
  {
    id: text,
    name: text,
    description: text.orElse(""),
    schedule: text.describe("The schedule that started the flow, if any"),
    state: choiceOf(["running", "completed", "failed", "cancelled"]),
    empty: boolean.from("isEmpty").describe("It completed with nothing to do").omitZero(),
    ...REMARKS,
    counts: mappingOf(number).describe("The number of jobs in each state, or skipped"),
    failedStep: text.describe("The first step that failed without allow_failure, if any"),
    timedOut: boolean.describe("The flow was stopped by its timeout"),
    rerunOf: text.describe("For a partial rerun, the flow whose other steps it keeps"),
    newerRun: text.describe("The last of the partial reruns that continue it").optional(),
    isStepTrial: boolean.describe("It tries one step (nl flow run --only)").optional(),
    outOfDateSteps: number.describe("The number of steps that are out of date").optional(),
    runChanges: RUN_CHANGES.optional(),
    by: text.from("principal"),
    submittedAt: time,
    scheduledAt: time.describe("The time that a scheduled run stands for").optional(),
    timezone: text.describe("The time zone of its schedule").optional(),
    startedAt: time.describe("The first start of its jobs, while they are stored").optional(),
    finishedAt: time.describe("The last end of its jobs").optional(),
  },
  "Flow",
);

const STEP = recordOf<FlowStep>()({
  name: text,
  after: texts,
  finally: boolean.from("isFinally"),
  allowFailure: boolean,
  outOfDate: OUT_OF_DATE.optional(),
  job: JOB.nullable(),
});

export const FLOW_WITH_STEPS = recordOf<GetFlowResponse>()({
  flow: FLOW.nullable(),
  steps: listOf(STEP),
  index: number,
});

export type FlowRecord = JsonOf<typeof FLOW>;
export type FlowDetail = JsonOf<typeof FLOW_WITH_STEPS>;

export const flowRecord = builderOf(FLOW);
export const stepRecord = builderOf(STEP);
export const flowDetail = builderOf(FLOW_WITH_STEPS);
