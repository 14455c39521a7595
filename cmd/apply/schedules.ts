import { ok } from "../../engine/lib/result.ts";
import type { ScheduleDefinition } from "../../engine/model/schedule.ts";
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
    return known
      .filter(({ principal }) => principal === `user/${me.user}`)
      .map(({ definition }) => definition?.name ?? "");
  },
  remove: async (client, name) => {
    orFail(await client.removeSchedule(name));
  },
};

const desiredFor = (schedule: ScheduleDefinition): DesiredResource => ({
  plan: async (client, options) => {
    const planned = orFail(await client.putSchedule(schedule, true, options));
    const { fields, nextAt, previousOwner } = planned;
    const change = planned.change as Change["change"];
    const next = nextAt === 0 ? "no future runs" : `next ${zonedTime(nextAt, schedule.timezone)}`;
    if (change === "same" || previousOwner === "") return { change, fields, note: next };
    const { user } = orFail(await client.whoAmI());
    const note = `from ${previousOwner.replace(/^user\//, "")} to ${user}; ${next}`;
    return { change, fields, note: `passes ${note}`, previousOwner };
  },
  apply: async (client, options) => {
    orFail(await client.putSchedule(schedule, false, options));
  },
});
