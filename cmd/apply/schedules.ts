import { ok } from "../../engine/lib/result.ts";
import type { ScheduleDefinition } from "../../engine/model/schedule.ts";
import { orFail } from "../cli/nl-failure.ts";
import { zonedTime } from "../print/zoned-time.ts";
import type { Change, DesiredResource, Section } from "./desired-resource.ts";

export const schedules: Section = {
  noun: "schedule",
  read: async (name, value, written) => {
    const { parseSchedule } = await import("../../engine/documents/schedules/schedule-document.ts");
    const parsed = parseSchedule(name, value, written);
    return parsed.ok ? ok(desiredFor(parsed.value)) : parsed;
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
  plan: async (client) => {
    const { change, fields, nextAt } = orFail(await client.putSchedule(schedule, true));
    const next = nextAt === 0 ? "no future runs" : `next ${zonedTime(nextAt, schedule.timezone)}`;
    return { change: change as Change["change"], fields, note: next };
  },
  apply: async (client) => {
    orFail(await client.putSchedule(schedule, false));
  },
});
