import { parseJobSpec } from "../../documents/jobs/parse-job-spec.ts";
import { FEATURE_LEVEL } from "../../model/feature-level.ts";
import type { JobId } from "../../model/ids.ts";
import type { JobSpec } from "../../model/job-spec.ts";
import { type AlertRules, NO_ALERT_RULES } from "../../schedules/model/schedule.ts";
import { healthOf } from "../../schedules/state/alerts/schedule-health.ts";
import type { ScheduleSpec } from "../../schedules/state/schedule.ts";
import { NOTIFICATION, storedContent } from "../notifications/notification.ts";
import { job, node } from "./test-cluster.ts";
import { minute, putNightly, scheduledJob, TestSchedule } from "./test-schedule.ts";

export function specOfFile(fields: object): JobSpec {
  const spec = parseJobSpec({ name: "build", run: "true", notify: "command", ...fields });
  if (!spec.ok) throw new Error(spec.error.message);
  return spec.value;
}

export const step = (fields: object = {}) => scheduledJob(specOfFile(fields));

export class Watched extends TestSchedule {
  readonly #order: Partial<ScheduleSpec>;

  constructor(
    rules: Partial<AlertRules> = {},
    order: Partial<ScheduleSpec> = {},
    level = FEATURE_LEVEL,
  ) {
    super({}, level);
    this.#order = { jobs: [step()], ...order };
    this.put(rules);
  }

  put(rules: Partial<AlertRules>): void {
    this.run({ ...putNightly(this.#order), alert: { ...NO_ALERT_RULES, ...rules } });
  }

  get health() {
    return healthOf(this.state, "nightly", this.now);
  }

  /** Every alert notification so far. */
  get messages(): readonly string[] {
    return [...this.state.records(NOTIFICATION).values()].flatMap((notification) => {
      const subject = storedContent(notification)?.subject;
      return subject?.kind === "alert" ? [`${subject.alert.kind} ${subject.alert.state}`] : [];
    });
  }

  fireAt(number: number): void {
    this.now = minute(number);
    this.fire(number);
  }

  /** Starts minute `number` after missing all times from minute `first` on. */
  catchUp(first: number, number: number): void {
    this.now = minute(number);
    this.run({
      kind: "fire-schedule",
      name: "nightly",
      revision: this.schedule.revision,
      cause: "due",
      instant: minute(number),
      nextAt: minute(number + 1),
      missedAt: minute(first),
      missedCount: number - first,
      jobIds: [job(number)],
      flowId: job(number),
      mayChangeAny: false,
    });
  }

  begin(jobId: JobId): void {
    const assignment = { jobId, number: 1, nodeId: node(1), cause: "first" } as const;
    this.run({ kind: "assign-attempts", assignments: [assignment] });
    for (const attempt of this.state.attemptsOf(jobId)) {
      this.reportAttempt(attempt, { phase: "running", startedAt: this.now });
    }
  }

  end(jobId: JobId, exitCode = 0): void {
    if (this.state.attemptsOf(jobId).length === 0) this.begin(jobId);
    for (const attempt of this.state.attemptsOf(jobId)) {
      this.reportAttempt(attempt, { end: "exited", exitCode });
    }
  }

  pause(paused: boolean): void {
    this.run({ kind: "pause-schedule", name: "nightly", paused, mayChangeAny: false });
  }
}
