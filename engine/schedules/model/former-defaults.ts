import type { JobSpec } from "../../model/job-spec.ts";
import { hasUploadAndInputs, leavesDriverOpen } from "../../model/jobs/open-choices.ts";
import { isCrontabLine } from "../../model/jobs/spec-kinds.ts";
import type { RunOptions } from "./schedule.ts";

/**
 * The defaults of 1.6.0 that stored schedules keep until their next apply, as ordinary fields
 * (ADR-0194). Apply reads these tables, so they are frozen with `FORMER_DEFAULTS_LEVEL`.
 */

/** Each value is written into a schedule's file as it is. */
export type StepFields = Partial<{
  [Key in keyof JobSpec as JobSpec[Key] extends string | boolean | undefined
    ? Key
    : never]: JobSpec[Key];
}>;

type StepFacts = {
  /** From `ranUnconfined`. */
  readonly ranUnconfined: boolean;
};

type StepDefault = {
  /** What the named schedules get, for the lines of an upgrade. */
  readonly summary: string;
  readonly fields: StepFields;
  /** `spec` is the step as 1.6.0 has stored it. The result must be a valid job. */
  readonly appliesTo: (spec: JobSpec, facts: StepFacts) => boolean;
};

type ScheduleFacts = {
  readonly overlap: string;
  readonly accept?: string | undefined;
  readonly hasWebhook: boolean;
  /** It has times of its own, or needs other schedules. */
  readonly hasTimes: boolean;
  readonly jobs: readonly { readonly spec: JobSpec }[];
};

type ScheduleDefault = {
  readonly summary: string;
  readonly options: (schedule: ScheduleFacts) => Partial<RunOptions>;
  readonly appliesTo: (schedule: ScheduleFacts) => boolean;
};

export const FORMER_STEP_DEFAULTS: readonly StepDefault[] = [
  {
    summary: "driver: plain is added to steps that ran without a sandbox",
    fields: { driver: "plain" },
    appliesTo: (spec, facts) => facts.ranUnconfined && leavesDriverOpen(spec),
  },
  {
    summary: "kill_mode: stop is added, so that background processes fail no run",
    fields: { killMode: "stop" },
    appliesTo: ({ killMode }) => killMode === "control-group",
  },
  {
    summary: "skip_unsuited is added, so that all_nodes still leaves out nodes that cannot run it",
    fields: { skipUnsuited: true },
    appliesTo: ({ array }) => array?.allNodes === true,
  },
  {
    summary: "outputs: optional is added, so that a step may still write none of its artifacts",
    fields: { mayLackArtifacts: true },
    appliesTo: ({ artifacts, here }) => artifacts.length > 0 && here === "",
  },
  {
    summary: "multiline_cursor is added, so that a text cursor may still have several lines",
    fields: { multilineCursor: true },
    appliesTo: ({ carry, resultFormat }) => carry && resultFormat === "text",
  },
  {
    summary: "merge_inputs is added, so that a step's inputs are still merged with its upload",
    fields: { mergesInputs: true },
    appliesTo: (spec) => hasUploadAndInputs(spec),
  },
];

export const FORMER_SCHEDULE_DEFAULTS: readonly ScheduleDefault[] = [
  {
    summary: "overlap: allow is added, so that deliveries still start at once",
    options: () => ({ overlap: "allow" }),
    // The field would also let the schedule's own times overlap.
    appliesTo: (schedule) => queuesDeliveries(schedule) && !schedule.hasTimes,
  },
  {
    summary: "accept: [null-cursor] is added, so that null may still replace the cursor",
    options: (schedule) => accepting(schedule, "null-cursor"),
    appliesTo: ({ jobs }) => jobs.some(({ spec }) => spec.carry),
  },
  {
    summary: "accept: [empty-retry] is added, so that a poll's retry may still find nothing",
    options: (schedule) => accepting(schedule, "empty-retry"),
    appliesTo: ({ jobs }) =>
      !jobs.some(({ spec }) => spec.carry) &&
      jobs.some(
        ({ spec }) => spec.emptyOnExit > 0 && spec.retries.count > 0 && !isCrontabLine(spec),
      ),
  },
];

const accepting = ({ accept }: ScheduleFacts, name: string): Partial<RunOptions> => ({
  accept: [...new Set(accept ? accept.split(",") : []).add(name)].sort().join(),
});

export const queuesDeliveries = ({ hasWebhook, overlap, jobs }: ScheduleFacts): boolean =>
  hasWebhook && overlap !== "allow" && jobs.every(({ spec }) => spec.concurrency === null);

export const formerFields = (spec: JobSpec, facts: StepFacts): StepFields =>
  Object.assign(
    {},
    ...FORMER_STEP_DEFAULTS.filter((row) => row.appliesTo(spec, facts)).map((row) => row.fields),
  );

export const formerOptions = (schedule: ScheduleFacts): Partial<RunOptions> =>
  Object.assign(
    {},
    ...FORMER_SCHEDULE_DEFAULTS.filter((row) => row.appliesTo(schedule)).map((row) =>
      row.options(schedule),
    ),
  );

/**
 * The job of an earlier run, with the fields that the upgrade has since written into its step.
 * They are no change of its work, and its rerun needs them to behave as the job did.
 */
export function withFormerFields(ran: JobSpec, step: JobSpec): JobSpec {
  const isInStep = ({ fields }: StepDefault): boolean =>
    Object.entries(fields).every(([key, value]) => step[key as keyof StepFields] === value);
  const rows = FORMER_STEP_DEFAULTS.filter(
    (row) => isInStep(row) && row.appliesTo(ran, { ranUnconfined: true }),
  );
  return rows.length === 0 ? ran : Object.assign({}, ran, ...rows.map(({ fields }) => fields));
}
