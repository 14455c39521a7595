import type { ScheduleFiring } from "../../engine/client/client.ts";
import { firingRecord } from "../../engine/records/firing-record.ts";
import { jobDisplayName } from "../../engine/ui/view/job-rows.ts";
import { remarkMessages } from "../../engine/ui/view/runs/run-outcome.ts";
import { runDuration } from "../../engine/ui/view/runs/run-text.ts";
import { outcomeText, runNotes } from "../../engine/ui/view/schedule-text.ts";
import { firstArgument, integerFlag } from "../cli/args.ts";
import { command } from "../cli/command.ts";
import { usingScheduleClient } from "../connection/with-schedule-client.ts";
import { isForPeople, numeric, outputFormat, type Printing, printRows } from "../print/print.ts";
import { zonedTime } from "../print/zoned-time.ts";
import { failuresByTime, readHistory } from "./read-history.ts";

export const scheduleHistory = command({
  name: "history",
  summary: "Show a schedule's runs, their flows or jobs, and why any did not start",
  operation: "Schedules.GetSchedule",
  examples: ["nl schedule history nightly", "nl schedule history nightly -o json"],
  args: {
    limit: integerFlag("Show only the latest N runs", { min: 1, max: 1_000_000 }),
  },
  foreign: {
    "--state": "nl schedule history NAME | grep failed",
  },
  positionals: { name: "NAME", min: 1, max: 1 },
  run: usingScheduleClient(async (client, { args, world }) => {
    const name = firstArgument(args);
    const limit = args.limit ?? null;
    const foldEmpty = isForPeople(outputFormat(args));
    const { runs, timezone, incompleteUntil } = await readHistory(client, name, {
      limit,
      foldEmpty,
    });
    const described = foldEmpty ? runs : [];
    const failures = await failuresByTime(client, name, described);
    const what = (run: ScheduleFiring): string => {
      const names = failures.get(run.instant)?.jobs.map(jobDisplayName) ?? [];
      // The only job of a schedule has the schedule's name.
      const steps = names.filter((one) => one !== name).join(", ") || run.failedStep;
      const text = steps ? `${outcomeText(run)}: ${steps}` : outcomeText(run);
      return [
        text,
        ...remarkMessages(run),
        ...(run.outcome === "started" ? runNotes(run) : []),
      ].join("; ");
    };
    printRows(runs, printing(timezone, world.now(), what), { args, world });
    if (incompleteUntil !== undefined && described.length > 0 && runs.length !== limit) {
      world.err(`note: the records are incomplete up to ${zonedTime(incompleteUntil, timezone)}\n`);
    }
  }),
});

const jobIds = ({ jobs }: ScheduleFiring): readonly string[] => jobs.map(({ id }) => id);

const printing = (
  timezone: string,
  now: number,
  what: (run: ScheduleFiring) => string,
): Printing<ScheduleFiring> => ({
  columns: [
    { title: "TIME", value: (run) => zonedTime(run.instant, run.timezone ?? timezone) },
    { title: "ID", value: (firing) => firing.flowId ?? (jobIds(firing).join(" ") || "-") },
    numeric("TOOK", (firing) => runDuration(firing, now)),
    { title: "CAUSE", value: ({ cause }) => cause ?? "-" },
    { title: "WHAT", value: what },
    { title: "JOBS", value: (firing) => jobIds(firing).join(" ") || "-", isWide: true },
    { title: "VERSION", value: ({ version }) => version ?? "-", isWide: true },
    { title: "RERUN", value: ({ rerunId }) => rerunId ?? "-", isWide: true },
    {
      title: "REPLACED",
      value: ({ replaced }) => replaced?.runs.map(({ id }) => id).join(" ") || "-",
      isWide: true,
    },
  ],
  data: firingRecord,
  name: (firing) => jobIds(firing).join(" "),
});
