import { encodeSpec } from "../../../engine/state/jobs/spec-codec.ts";
import { specWith } from "../../../engine/state/testing/test-cluster.ts";
import { ScheduleDefinition } from "../../../proto/gen/nl/v1/schedules.ts";
import { JobSpec } from "../../../proto/gen/nl/v1/spec.ts";
import { ACCEPTED_ERRORS } from "../accepted-errors.ts";

export const MINUTE = 60_000;
export const HOUR = 60 * MINUTE;
export const DAY = 24 * HOUR;

/** Hours ahead of UTC. They have no daylight saving time, so the model needs no calendar of nl's. */
export const ZONES = { UTC: 0, "Asia/Tokyo": 9, "America/Bogota": -5 };
export type Zone = keyof typeof ZONES;

/** A schedule as its user writes it. */
export type Definition = {
  readonly name: string;
  readonly owner: string;
  readonly period: "daily" | "weekly" | "monthly";
  readonly hour: number;
  readonly zone: Zone;
  /** Each step follows the one before it. */
  readonly steps: readonly string[];
  readonly version: number;
  readonly overlap: string;
  readonly catchUpMax: number;
  readonly keep: { readonly keepRuns?: number; readonly keepMillis?: number };
  readonly needs: string | null;
  /** Not written: the cluster's default timeout when the definition was applied, if it had one. */
  readonly defaultMillis?: number;
  /** Not written: the upgrade has added `kill_mode`, which the next apply of the file removes. */
  readonly isUpgraded?: true;
};

export const DAILY: Definition = {
  name: "etl",
  owner: "alice",
  period: "daily",
  hour: 2,
  zone: "UTC",
  steps: ["load", "count"],
  version: 0,
  overlap: "skip",
  catchUpMax: 1,
  keep: {},
  needs: null,
};

const CRON_DAYS = { daily: "* * *", weekly: "* * 1", monthly: "1 * *" };

const wallClock = (at: number, zone: Zone): Date => new Date(at + ZONES[zone] * HOUR);

export const dateIn = (at: number, zone: Zone): string =>
  wallClock(at, zone).toISOString().slice(0, 10);

export function nextTime({ period, hour, zone }: Definition, after: number): number {
  const first = (hour - ZONES[zone]) * HOUR;
  for (let at = first + (Math.floor((after - first) / DAY) + 1) * DAY; ; at += DAY) {
    if (period === "daily") return at;
    const day = wallClock(at, zone);
    if ((period === "weekly" ? day.getUTCDay() : day.getUTCDate()) === 1) return at;
  }
}

export const stepSpecs = ({ steps, version }: Definition) =>
  steps.map((name, i) => {
    const after = steps
      .slice(0, i)
      .slice(-1)
      .map((job) => ({ job, when: "success" }) as const);
    return { name, spec: specWith({ name, command: ["echo", `${version}`], after }) };
  });

export function definitionMessage(definition: Definition): ScheduleDefinition {
  const { name, hour, period, zone, overlap, catchUpMax, needs } = definition;
  return {
    ...ScheduleDefinition.fromPartial({
      name,
      overlap,
      catchUpMax,
      cron: `0 ${hour} ${CRON_DAYS[period]}`,
      timezone: zone,
      ...definition.keep,
      alertFailing: true,
      accept: ACCEPTED_ERRORS,
      triggers: needs === null ? undefined : { needs: [needs] },
    }),
    jobs: stepSpecs(definition).map(({ name, spec }) => ({
      name,
      spec: JobSpec.decode(encodeSpec(spec)),
    })),
  };
}
