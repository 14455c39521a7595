import { assert } from "../../lib/assert.ts";
import { FEATURE_LEVEL } from "../../model/feature-level.ts";
import type { JobId, UnixMillis } from "../../model/ids.ts";
import type { JobSpec } from "../../model/job-spec.ts";
import type { FireSchedule } from "../../schedules/state/fire-schedule.ts";
import type { PutSchedule } from "../../schedules/state/put-schedule.ts";
import { runsBefore } from "../../schedules/state/runs/read-runs.ts";
import { firingOutcome } from "../../schedules/state/runs/run-state.ts";
import {
  type Firing,
  SCHEDULE,
  type Schedule,
  type ScheduleSpec,
} from "../../schedules/state/schedule.ts";
import { firingIds } from "../../schedules/state/start-run.ts";
import type { ClusterView } from "../cluster-state.ts";
import type { Outcome } from "../command.ts";
import { encodeSpec } from "../jobs/spec-codec.ts";
import { job, START, specWith, TestCluster } from "./test-cluster.ts";

const MINUTE = 60_000;

export const minute = (number: number): UnixMillis => (START + number * MINUTE) as UnixMillis;

export const scheduledJob = (change: Partial<JobSpec> = {}) => ({
  name: change.name ?? "build",
  spec: encodeSpec(specWith(change)),
  secrets: [],
});

/** The command that creates `nightly`, which is due every minute. */
export const putNightly = (change: Partial<ScheduleSpec> = {}): PutSchedule => ({
  kind: "put-schedule",
  name: "nightly",
  order: {
    when: { kind: "every", everyMillis: MINUTE },
    timezone: "UTC",
    startsAt: START,
    overlap: "skip",
    catchUpMax: 1,
    jitterMillis: 0,
    jobs: [scheduledJob()],
    ...change,
  },
  paused: null,
  nextAt: minute(1),
  mayUseAll: false,
});

/** A state with one node and the schedule `nightly`. */
export class TestSchedule extends TestCluster {
  constructor(change: Partial<ScheduleSpec> = {}, featureLevel = FEATURE_LEVEL) {
    super({ nodes: 1, featureLevel });
    this.run(putNightly(change));
  }

  get schedule(): Schedule {
    const schedule = this.state.records(SCHEDULE).get("nightly");
    assert(schedule !== undefined, "the schedule of a test exists");
    return schedule;
  }

  /** Fires minute `number`. By default the run's id is the job id of the same number. */
  fire(number: number, cause: FireSchedule["cause"] = "due", flowId: JobId = job(number)): Outcome {
    const { id: name, revision, jobs } = this.schedule;
    return this.run({
      kind: "fire-schedule",
      name,
      revision,
      cause,
      instant: minute(number),
      nextAt: minute(number + 1),
      missedAt: null,
      jobIds: firingIds(flowId, jobs.length),
      flowId,
      mayChangeAny: false,
    });
  }

  rerun(original: JobId, number: number): Outcome {
    const spec = this.state.jobs.get(original)?.spec.bytes ?? new Uint8Array();
    return this.run({
      kind: "submit-jobs",
      jobs: [{ jobId: job(number), spec, rerunOf: original }],
    });
  }

  /** Assigns a pending job and reports its exit. */
  exit(number: number, exitCode = 0): void {
    this.assign(number);
    this.finish(number, exitCode);
  }
}

/** The firings of a schedule, oldest first, without backfills. */
export function firingsOf(view: ClusterView, name: string): readonly Firing[] {
  const schedule = view.records(SCHEDULE).get(name);
  if (schedule === undefined) return [];
  const runs = runsBefore(view, schedule).filter(({ cause }) => cause !== "backfill");
  return runs
    .toArray()
    .reverse()
    .map((run) => ({
      instant: run.at,
      outcome: firingOutcome(run),
      jobIds: run.jobIds ?? firingIds(run.runId as JobId, run.jobCount),
      detail: run.detail ?? "",
    }));
}
