import type { Client, Schedule } from "../../engine/client/client.ts";
import { assert } from "../../engine/lib/assert.ts";
import { ok } from "../../engine/lib/result.ts";
import type { Values } from "../../engine/model/job-fields/field.ts";
import { LIMITS } from "../../engine/model/limits.ts";
import { USER_LIMITS } from "../../engine/model/users/user-limits.ts";
import { withoutEmpty } from "../../engine/records/definition.ts";
import { scheduleDefinition } from "../../engine/records/schedule-definition.ts";
import { scheduleRecord } from "../../engine/records/schedule-record.ts";
import type { ScheduleDefinition } from "../../engine/schedules/model-definition.ts";
import { whenFromWire } from "../../engine/schedules/model-definition.ts";
import { counted } from "../../engine/ui/view/format.ts";
import { withTriggers } from "../../engine/ui/view/schedule-text.ts";
import { orFail } from "../cli/nl-failure.ts";
import { rejectDependencies } from "../flows/reject-dependencies.ts";
import { zonedTime } from "../print/zoned-time.ts";
import { failoversOf } from "./check-machines.ts";
import { CRONTAB_PROJECT, rejectCrontabCheck, rejectReplacedLine } from "./crontab-check.ts";
import type { ApplyOptions, Change, DesiredResource, Section } from "./desired-resource.ts";

let reader: typeof import("../../engine/schedules/documents-reader.ts") | undefined;

export const schedules: Section = {
  noun: "schedule",
  limits: { cluster: LIMITS.schedules, user: USER_LIMITS.schedules },
  read: async (name, value, reading) => {
    reader ??= await import("../../engine/schedules/documents-reader.ts");
    const read = await reader.readSchedule(name, value, reading);
    if (!read.ok) return read;
    return (await rejectDependencies(read.value)) ?? ok(desiredFor(read.value));
  },
  list: async (client) =>
    orFail(await client.listSchedules()).schedules.flatMap(
      ({ definition, principal, origin, updatedAt }) => {
        if (definition === undefined) return [];
        const { name, project, triggers, paused = false } = definition;
        const when = whenFromWire(definition);
        return {
          name,
          principal,
          project,
          origin,
          needs: triggers?.needs,
          when,
          isPaused: paused,
          updatedAt,
        };
      },
    ),
  describe: async (client, name) => {
    const request = { nextCount: 0, after: 0, withRemovalEffects: true };
    const { schedule, removalEffects: effects } = orFail(await client.getSchedule(name, request));
    assert(schedule !== undefined, "a schedule that was found is in the response");
    return { fields: fieldsOf(schedule), loses: lossesOf(schedule), effects };
  },
  remove: async (client, name) => {
    orFail(await client.removeSchedule(name));
  },
};

/** A definition that does not set `paused` keeps the stored value. */
export async function willBePaused(
  client: Client,
  { name, paused }: ScheduleDefinition,
): Promise<boolean> {
  if (paused !== null) return paused;
  const stored = await client.getSchedule(name);
  return stored.ok && stored.value.schedule?.definition?.paused === true;
}

const desiredFor = (schedule: ScheduleDefinition): DesiredResource => ({
  needs: schedule.needs,
  when: schedule.when,
  reserves: schedule.jobs.flatMap(({ spec }) => spec.reserve),
  reviewed: schedule,
  plan: async (client, options) => {
    const wanted = { ...schedule, project: options.project };
    const planned = orFail(await client.putSchedule(wanted, true, options));
    const { fields, nextAt, previousOwner, preview, effects } = planned;
    rejectCrontabCheck(schedule, options, previousOwner !== "");
    if (staysInCrontab(options) && previousOwner === "") await rejectReplacedLine(client, schedule);
    const change = {
      change: planned.change as Change["change"],
      fields,
      effects,
      failovers: failoversOf(schedule),
      receivers: preview?.failureReceivers?.names,
      after: preview && (() => fieldsOf(preview)),
    };
    const isPaused = schedule.paused ?? options.stored?.isPaused;
    const next = isPaused ? "paused" : nextRunText(schedule, nextAt);
    if (previousOwner === "") return { ...change, note: next };
    const { user } = orFail(await client.whoAmI());
    const note = `from ${previousOwner.replace(/^user\//, "")} to ${user}; ${next}`;
    return { ...change, note: `passes ${note}`, previousOwner };
  },
  apply: async (client, options) => {
    const wanted = { ...schedule, project: options.project };
    return orFail(await client.putSchedule(wanted, false, options)).effects;
  },
});

const staysInCrontab = ({ stored, project = stored?.project }: ApplyOptions): boolean =>
  project === stored?.project && CRONTAB_PROJECT.test(project ?? "");

function nextRunText(schedule: ScheduleDefinition, nextAt: number): string {
  const time = nextAt === 0 ? "no future runs" : `next ${zonedTime(nextAt, schedule.timezone)}`;
  return withTriggers(schedule.when.kind === "none" ? "" : time, schedule);
}

/** The jobs as they run, because a template can change them while their source stays the same. */
export function fieldsOf(schedule: Schedule): Values {
  const { source: _, ...record } = scheduleRecord(schedule);
  const parameters = schedule.parameters.map(({ required: _required, ...one }) =>
    withoutEmpty(one),
  );
  return withoutEmpty({ ...scheduleDefinition(record), parameters });
}

function lossesOf({ definition, waiting, history, backfill, alerts }: Schedule): readonly string[] {
  const runs = history.filter(({ outcome }) => outcome === "waiting").map(({ instant }) => instant);
  const waitingCount = new Set([...waiting, ...runs]).size;
  return [
    "its future runs",
    definition?.triggers?.webhook && "its webhook",
    waitingCount > 0 && counted(waitingCount, "waiting run"),
    backfill?.state === "running" && "the rest of its backfill",
    alerts.length > 0 && counted(alerts.length, "active alert"),
    definition?.paused && "its pause",
    "its history (which returns if you apply this name again)",
  ].filter((loss) => typeof loss === "string");
}
