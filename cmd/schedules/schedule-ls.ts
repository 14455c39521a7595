import type { Schedule } from "../../engine/client/client.ts";
import { scheduleRecord } from "../../engine/records/schedule-record.ts";
import {
  alertKinds,
  lastRun,
  outcomeText,
  scheduleStateText,
} from "../../engine/ui/view/schedule-text.ts";
import { command } from "../cli/command.ts";
import { orFail } from "../cli/nl-failure.ts";
import { usingScheduleClient } from "../connection/with-schedule-client.ts";
import { type Printing, printRows } from "../print/print.ts";
import { lastSuccessText, nextRunText, whenText } from "./schedule-text.ts";

export const scheduleLs = command({
  name: "ls",
  summary: "List schedules with their next run and state",
  operation: "Schedules.ListSchedules",
  examples: ["nl schedule ls", "nl schedule ls -o json"],
  run: usingScheduleClient(async (client, { args, world }) => {
    const { schedules } = orFail(await client.listSchedules());
    printRows(schedules, PRINTING, { args, world });
    if (schedules.some(({ nextAt }) => nextAt > 0)) {
      const status = await client.getStatus();
      if (status.ok && status.value.pause)
        world.err("nl: the cluster is paused, so no run starts until nl cluster resume\n");
    }
  }),
});

/** An earlier run can still wait for its needs when later ones have finished. */
function lastText({ history, blockedRuns = 0 }: Schedule): string {
  const last = lastRun(history);
  const earlier = blockedRuns - Number(last?.outcome === "waiting");
  const text = last === undefined ? "-" : outcomeText(last);
  return earlier > 0 ? `${earlier} earlier waiting; ${text}` : text;
}

const PRINTING: Printing<Schedule> = {
  columns: [
    { title: "NAME", value: ({ definition }) => definition?.name ?? "" },
    { title: "WHEN", value: whenText },
    { title: "NEXT", value: (schedule) => nextRunText(schedule) ?? "-" },
    { title: "STATE", value: scheduleStateText, shrinks: true },
    { title: "LAST", value: lastText, isWide: true },
    { title: "LAST SUCCESS", value: lastSuccessText, isWide: true },
    { title: "MISSED", value: ({ missedRuns }) => `${missedRuns}`, isWide: true },
    { title: "ZONE", value: ({ definition }) => definition?.timezone ?? "", isWide: true },
    { title: "BY", value: ({ principal }) => principal.replace("user/", "") },
    { title: "ALERT", value: ({ alerts }) => alertKinds(alerts) || "-", isWide: true },
  ],
  data: scheduleRecord,
  name: ({ definition }) => definition?.name ?? "",
};
