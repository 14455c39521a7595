import type { Client } from "../../engine/client/client.ts";
import { ok } from "../../engine/lib/result.ts";
import type { ScheduleDefinition } from "../../engine/model/schedule.ts";
import { orderByNeeds } from "../../engine/model/triggers/order-by-needs.ts";
import { withTriggers } from "../../engine/ui/view/schedule-text.ts";
import { orFail } from "../cli/nl-failure.ts";
import { rejectDependencies } from "../flows/reject-dependencies.ts";
import { zonedTime } from "../print/zoned-time.ts";
import type { Change, DesiredResource, Section } from "./desired-resource.ts";

export const schedules: Section = {
  noun: "schedule",
  read: async (name, value, reading) => {
    const { readSchedule } = await import("../../engine/documents/schedules/read-schedule.ts");
    const read = await readSchedule(name, value, reading);
    if (!read.ok) return read;
    return (await rejectDependencies(read.value)) ?? ok(desiredFor(read.value));
  },
  ownNames: async (client) => {
    const [me, { schedules: known }] = [
      orFail(await client.whoAmI()),
      orFail(await client.listSchedules()),
    ];
    const own = known.filter(({ principal }) => principal === `user/${me.user}`);
    const names = own.map(({ definition }) => definition?.name ?? "");
    // A schedule can be removed only after those that need it.
    const dependents = (name: string): readonly string[] =>
      names.filter((_, i) => own[i]?.definition?.triggers?.needs.includes(name));
    const order = orderByNeeds(names, dependents);
    return order.ok ? order.value : names;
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
  plan: async (client, options) => {
    const planned = orFail(await client.putSchedule(schedule, true, options));
    const { fields, nextAt, previousOwner } = planned;
    const change = planned.change as Change["change"];
    const time = nextAt === 0 ? "no future runs" : `next ${zonedTime(nextAt, schedule.timezone)}`;
    const next = (await willBePaused(client, schedule))
      ? "paused"
      : withTriggers(schedule.when.kind === "none" ? "" : time, schedule);
    if (change === "same" || previousOwner === "") return { change, fields, note: next };
    const { user } = orFail(await client.whoAmI());
    const note = `from ${previousOwner.replace(/^user\//, "")} to ${user}; ${next}`;
    return { change, fields, note: `passes ${note}`, previousOwner };
  },
  apply: async (client, options) => {
    orFail(await client.putSchedule(schedule, false, options));
  },
});
