import { hostname } from "node:os";
import { cleanLine } from "../../engine/lib/text/clean-text.ts";
import { command } from "../cli/command.ts";
import { fsFailure } from "../cli/fs-failure.ts";
import { asFailure, nlFailure } from "../cli/nl-failure.ts";
import { EXIT_PARTLY_FAILED } from "../cli/report-error.ts";
import type { CommandContext } from "../cli/world.ts";
import { withScheduleClient } from "../connection/with-schedule-client.ts";
import { withRootLock } from "../data-root/root-lock.ts";
import { adoptionDirectory, readAdoption, saveAdoption } from "./adoption.ts";
import { type Applied, applyLines, isOutage } from "./apply-lines.ts";
import { waitUntil } from "./between-starts.ts";
import { asInCron, clusterFlags, namesCluster, requireSameCluster } from "./cluster-flags.ts";
import {
  readAllLines,
  repeatedPrefixes,
  replacedPrefixes,
  withoutReplacedLines,
} from "./crontab-text.ts";
import { readReports, recentRemovals, removalReport, saveReports } from "./open-reports.ts";
import { prefixOf } from "./prefix.ts";
import { startDueLines } from "./start-due-lines.ts";
import { markAttempted, markSynced } from "./start-script.ts";
import { stoppedLineReports, stoppedReport } from "./stopped-lines.ts";

/** A removal is no problem of the command, so it does not change the exit code. */
type Syncing = CommandContext & { readonly onRemoved: (name: string) => void };

export const sync = command({
  name: "sync",
  summary: "Send your edits of adopted lines to nl now, instead of within two minutes",
  operation: "Schedules.PutSchedule",
  examples: ["nl crontab sync"],
  ignoresContext: true,
  run(args, world): Promise<number> {
    const directory = adoptionDirectory(world.env);
    const isQuiet = args.quiet === true;
    const context = {
      args,
      world: isQuiet ? { ...world, err: () => {} } : world,
      onRemoved: (name: string) => world.err(`${removalReport(name)}\n`),
    };
    if (isQuiet) markAttempted(directory);
    return withRootLock(directory, context.world, async () => {
      const reports = await (isQuiet ? syncQuietly : synchronize)(directory, context);
      if (!isQuiet) saveReports(directory, reports);
      for (const report of reports) world.err(`${report}\n`);
      if (!isQuiet && reports.length === 0) world.err("the schedules match your crontab\n");
      return reports.length === 0 ? 0 : EXIT_PARTLY_FAILED;
    });
  },
});

/** A change of a schedule's times would drop a time that is due, but has not started yet. */
const AFTER_START_MILLIS = 3_000;

/** Never writes the crontab, so it cannot lose an edit. Returns what the user should know. */
async function synchronize(directory: string, context: Syncing): Promise<readonly string[]> {
  const { args, world } = context;
  await waitUntil(() => world.now() % 60_000 >= AFTER_START_MILLIS, world);
  const written = readAllLines(world.env);
  const text = withoutReplacedLines(written);
  const adoption = readAdoption(directory);
  if (adoption === null) {
    if (args.quiet && text.every((line) => prefixOf(line) === null)) return [];
    const message = `nl has not adopted your crontab on ${hostname()}, so no line with a prefix runs there`;
    throw nlFailure("wrong_state", message, "run nl crontab adopt, or nl crontab release");
  }
  if (namesCluster(args)) requireSameCluster(adoption.cluster, clusterFlags(context));
  return withScheduleClient(asInCron(adoption.cluster, context), async (client) => {
    const applied = await applyLines(text, { client, directory, adoption });
    const { lines } = applied;
    const earlier = args.quiet ? recentRemovals(adoption, world.now()) : [];
    const removed = [...earlier, ...applied.removed.map((name) => [name, world.now()] as const)];
    const next = { ...adoption, lines, removed: Object.fromEntries(removed) };
    // The order of the lines counts too.
    if (JSON.stringify(next) !== JSON.stringify(adoption)) saveAdoption(directory, next);
    for (const name of applied.removed) context.onRemoved(name);
    markSynced(directory, lines);
    // Only when cron starts this are the edits from before this minute.
    const edit = { before: adoption.lines, after: lines, now: world.now() };
    const unstarted = args.quiet ? await startDueLines(client, edit) : [];
    const stopped = await stoppedLineReports(client, Object.keys(lines));
    const twins = [
      ...replacedPrefixes(written).map((name) => twinReport("nl does not run", name)),
      ...repeatedPrefixes(text).map((name) => twinReport("both nl and cron run", name)),
    ];
    return [...reportsOf(applied), ...twins, ...unstarted.map(cleanLine), ...stopped];
  });
}

/** Only the user knows which of the two is meant. */
const twinReport = (result: string, name: string): string =>
  `${result} the line ${name}, because your crontab also has it without the prefix; to delete one of the two, or to make them differ: crontab -e`;

function reportsOf({
  lines,
  problems,
  unremoved,
  recreated,
  dependents,
}: Applied): readonly string[] {
  return [
    ...[...problems].map(([name, problem]) => {
      const result = Object.hasOwn(lines, name)
        ? "its former version continues"
        : "it does not run";
      return `nl cannot apply the line ${name} of your crontab, so ${result}: ${problem}`;
    }),
    ...[...unremoved].map(
      ([name, problem]) =>
        `the schedule ${name} has no line and skips every time, but cannot be removed: ${problem}`,
    ),
    ...recreated.map(
      (name) =>
        `nl has created the schedule ${name} again, because your crontab has its line; to remove it: crontab -e`,
    ),
    ...dependents.map(
      ({ name, need }) =>
        `the schedule ${name} does not run, because it needs the line ${need}, which is commented out; to confirm that: nl schedule pause ${name}`,
    ),
  ].map(cleanLine);
}

/** Cron mails each output. This returns a report only once, and nothing while nl is down. */
async function syncQuietly(directory: string, context: Syncing): Promise<readonly string[]> {
  const earlier = readReports(directory);
  const reports = await synchronize(directory, context).catch((cause: unknown) => {
    const error = fsFailure(cause)?.error ?? asFailure(cause).error;
    if (isOutage(error)) return earlier;
    const reason = `${error.message}; ${error.hint}`;
    // Only a disabled user may not even list schedules, and hers start no runs.
    const report =
      error.code === "forbidden"
        ? stoppedReport(reason)
        : cleanLine(`nl cannot apply edits of your crontab: ${reason}`);
    return [...new Set([...earlier, report])];
  });
  saveReports(directory, reports);
  return reports.filter((report) => !earlier.includes(report));
}
