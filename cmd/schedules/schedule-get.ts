import type { Client, Schedule, ScheduleFiring } from "../../engine/client/client.ts";
import { rejectionText } from "../../engine/model/notes/rejection-text.ts";
import { scheduleRecord } from "../../engine/records/schedule-record.ts";
import { remarkSentences } from "../../engine/ui/view/runs/run-outcome.ts";
import {
  backfillText,
  lastRun,
  outcomeText,
  scheduleStateText,
  sharedText,
} from "../../engine/ui/view/schedule-text.ts";
import { firstArgument } from "../cli/args.ts";
import { command } from "../cli/command.ts";
import { orFail } from "../cli/nl-failure.ts";
import { usingScheduleClient } from "../connection/with-schedule-client.ts";
import { outputFormat, printRecord } from "../print/print.ts";
import { zonedTime } from "../print/zoned-time.ts";
import {
  alertRulesText,
  keepFields,
  lastSuccessText,
  nextRunText,
  plainFields,
  whenText,
} from "./schedule-text.ts";

export const scheduleGet = command({
  name: "get",
  summary: "Show a schedule and its state",
  operation: "Schedules.GetSchedule",
  examples: ["nl schedule get nightly", "nl schedule get nightly -o yaml"],
  positionals: { name: "NAME", min: 1, max: 1 },
  run: usingScheduleClient(async (client, { args, world }) => {
    const { schedule, waitingRuns } = orFail(await client.getSchedule(firstArgument(args)));
    if (schedule?.definition === undefined) return;
    const { definition, principal, history, waiting } = schedule;
    const { name, description, timezone, overlap, jobs } = definition;
    const except = definition.triggers?.except ?? [];
    const last = lastRun(history);
    const fields = [
      ["name", name],
      ...(description ? [["description", description.trim()] as const] : []),
      ["state", scheduleStateText(schedule)],
      ["when", `${whenText(schedule)} (${timezone})`],
      ...(except.length > 0 ? [["except", except.join(", ")] as const] : []),
      ...(await webhookFields(client, schedule)),
      ["next", nextRunText(schedule) ?? "never"],
      ["last", lastRunText(last, timezone)],
      ...remarkFields(last),
      ["last success", lastSuccessText(schedule)],
      ...carriedFields(schedule),
      ["missed runs", `${schedule.missedRuns}`],
      ["alert rules", alertRulesText(schedule) || "-"],
      ...schedule.alerts.map(({ detail }) => ["alert", rejectionText(detail)] as const),
      ...waitingRuns.map(
        (run) => ["waiting", `${zonedTime(run.instant, timezone)} for ${run.detail}`] as const,
      ),
      ["overlap", waiting.length === 0 ? overlap : `${overlap}, ${waiting.length} waiting`],
      ...keepFields(schedule),
      ...(definition.team
        ? [["shared with", sharedText(definition.team, principal)] as const]
        : []),
      ...plainFields(schedule),
      ...(schedule.origin ? [["source", schedule.origin] as const] : []),
      ...schedule.parameters.map((one) => ["parameter", `${one.name}=${one.default}`] as const),
      ...backfillFields(schedule),
      ["jobs", jobs.map((job) => job.name).join(", ")],
      ...(definition.project ? [["project", definition.project] as const] : []),
      ["by", principal.replace("user/", "")],
    ] as const;
    // YAML is for editing and applying, so it has each setting only once.
    const record = scheduleRecord(schedule);
    const { definition: _, ...editable } = record;
    const data = outputFormat(args) === "yaml" ? editable : record;
    printRecord({ fields, data, name }, { args, world });
  }),
});

/** Every server accepts a delivery. */
async function webhookFields(client: Client, { definition }: Schedule) {
  if (definition?.triggers?.webhook === undefined) return [];
  const [server] = orFail(await client.listMembers()).members;
  return [["webhook", `https://${server?.httpAddress}/v1/hooks/${definition.name}`] as const];
}

function carriedFields({ carried, definition }: Schedule): readonly (readonly [string, string])[] {
  if (carried === undefined) return [];
  return [
    ["carried result", carried.value],
    ["stored by", `the run of ${zonedTime(carried.at, definition?.timezone ?? "UTC")}`],
  ];
}

const remarkFields = (last: ScheduleFiring | undefined) =>
  remarkSentences(last ?? {}).map((text) => ["note", text] as const);

const backfillFields = ({ backfill }: Schedule) =>
  backfill === undefined ? [] : [["backfill", backfillText(backfill)] as const];

const lastRunText = (last: ScheduleFiring | undefined, timezone: string): string =>
  last === undefined
    ? "never"
    : `${zonedTime(last.instant, last.timezone ?? timezone)} ${outcomeText(last)}`;
