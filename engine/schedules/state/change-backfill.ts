import { PIPELINES_LEVEL } from "../../model/feature-level.ts";
import type { Index, UnixMillis } from "../../model/ids.ts";
import type { Applying } from "../../state/applying.ts";
import type { Outcome } from "../../state/command.ts";
import { applyCancelJob } from "../../state/jobs/cancel-job.ts";
import type { LogCommand } from "../../state/log-command.ts";
import { whenFromWire, whenToWire } from "../model/schedule-message.ts";
import { countFinishedRuns } from "./advance-backfill.ts";
import { BACKFILL, type BackfillPlan } from "./backfill.ts";
import { changeSchedule } from "./change-schedule.ts";
import { allJobsOf } from "./runs/run-jobs.ts";
import type { Schedule } from "./schedule.ts";
import { SCHEDULE } from "./schedule.ts";

type StartBackfill = {
  readonly kind: "start-backfill";
  readonly name: string;
  /** The revision of the schedule for which the plan was made and the caller was authorized. */
  readonly revision: Index;
  readonly plan: BackfillPlan;
};

export const START_BACKFILL: LogCommand<StartBackfill, "startBackfill"> = {
  kind: "start-backfill",
  level: PIPELINES_LEVEL,
  encode: ({ name, revision, plan: { when, exceptions, ...plan } }) => ({
    name,
    revision,
    ...plan,
    ...whenToWire(when),
    exceptions,
  }),
  decode: ({ name, revision, cron, everyMillis, at, ...plan }) => ({
    kind: "start-backfill",
    name,
    revision: revision as Index,
    plan: {
      ...plan,
      when: whenFromWire({ cron, everyMillis, at }),
      startsAt: plan.startsAt as UnixMillis,
      from: plan.from as UnixMillis,
      to: plan.to as UnixMillis,
    },
  }),
  describe: ({ name, plan }) => `backfill schedule ${name}: ${plan.total} runs`,
  apply: applyStartBackfill,
};

type CancelBackfill = {
  readonly kind: "cancel-backfill";
  readonly name: string;
  readonly backfillId: string;
  readonly mayChangeAny: boolean;
};

export const CANCEL_BACKFILL: LogCommand<CancelBackfill, "cancelBackfill"> = {
  kind: "cancel-backfill",
  level: PIPELINES_LEVEL,
  describe: ({ name }) => `cancel the backfill of schedule ${name}`,
  apply: applyCancelBackfill,
};

function applyStartBackfill(applying: Applying, command: StartBackfill): Outcome {
  const { name, revision, plan } = command;
  const schedule = applying.state.records(SCHEDULE).get(name);
  if (schedule === undefined) return applying.reject({ kind: "unknown-schedule", name });
  const known = applying.state.records(BACKFILL).get(name);
  if (known?.backfillId === plan.backfillId) return applying.done(true);
  if (known?.state === "running") return applying.reject({ kind: "backfill-running", name });
  if (revision !== schedule.revision) return applying.reject({ kind: "firing-outdated", name });
  applying.put(BACKFILL, {
    ...plan,
    id: name,
    principal: schedule.principal,
    state: "running",
    nextAt: plan.from,
    running: [],
    completed: 0,
    failed: 0,
    skipped: 0,
    detail: "",
  });
  return applying.done();
}

/** Starts no more runs, and cancels the unfinished ones. */
function applyCancelBackfill(applying: Applying, command: CancelBackfill): Outcome {
  return changeSchedule(applying, command, (schedule) =>
    cancel(applying, schedule, command.backfillId),
  );
}

function cancel(applying: Applying, schedule: Schedule, backfillId: string): Outcome {
  const { state } = applying;
  const name = schedule.id;
  const known = state.records(BACKFILL).get(name);
  if (known?.backfillId !== backfillId || known.state !== "running") return applying.done(true);
  const backfill = countFinishedRuns(state, schedule, known);
  for (const { at, runId } of backfill.running) {
    const jobs = allJobsOf(state, {
      schedule: name,
      createdIndex: schedule.createdIndex,
      at,
      runId,
    });
    for (const { id } of jobs)
      applyCancelJob(applying, { kind: "cancel-job", jobId: id }, applying.by);
  }
  applying.put(BACKFILL, { ...backfill, state: "cancelled", running: [], detail: "" });
  return applying.done();
}
