import type { ScheduleDefinition } from "../schedule.ts";
import { NO_ALERT_RULES } from "../schedule.ts";
import { specToMessage } from "./spec-message.ts";

/**
 * The wire form of a definition. It mirrors the generated message, which this layer cannot import.
 */
export function scheduleToMessage(schedule: ScheduleDefinition) {
  const { name, when, timezone, overlap, catchUpMax, jitterMillis, paused, jobs } = schedule;
  return {
    name,
    timezone,
    overlap,
    catchUpMax,
    jitterMillis,
    ...(schedule.alert ?? NO_ALERT_RULES),
    cron: when.kind === "cron" ? when.cron : "",
    everyMillis: when.kind === "every" ? when.everyMillis : 0,
    at: when.kind === "at" ? when.at : 0,
    paused: paused ?? undefined,
    source: schedule.source ?? "",
    jobs: jobs.map((job) => ({ name: job.name, spec: specToMessage(job.spec) })),
  };
}
