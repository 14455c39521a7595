import type { Client } from "../../engine/client/client.ts";
import { cleanLine } from "../../engine/lib/text/clean-text.ts";
import { HISTORY_PAGE_MAX } from "../../engine/model/schedule.ts";
import { firingRecord } from "../../engine/records/schedule-record.ts";
import { firingText, lastRun } from "../../engine/ui/view/schedule-text.ts";
import { type NlFailure, nlFailure } from "../cli/nl-failure.ts";
import type { CommandContext } from "../cli/world.ts";
import { printRecord } from "../print/print.ts";
import { zonedTime } from "../print/zoned-time.ts";

/**
 * Prints the owed work that has no jobs: a held cursor, and runs that wait for needs or absent nodes.
 * False if there is none, or if a job with the schedule's name may explain more.
 */
export async function explainSchedule(
  client: Client,
  name: string,
  context: CommandContext,
): Promise<boolean> {
  const found = await client.getScheduleHistory(name, { limit: HISTORY_PAGE_MAX, before: 0 });
  if (!found.ok) return false;
  for (const { detail } of found.value.owedRuns) context.world.err(`note: ${cleanLine(detail)}\n`);
  const { definition, history = [] } = found.value.schedule ?? {};
  // A run can have waited for longer than the page of the history reaches.
  const runs = new Map(
    history
      .filter(({ outcome }) => outcome === "waiting")
      .map((run) => [run.instant, { ...run, remedy: "" }]),
  );
  for (const run of found.value.waitingRuns) {
    runs.set(run.instant, { ...run, outcome: "waiting", jobs: [], flowState: "" });
  }
  const waiting = [...runs.values()].sort((a, b) => a.instant - b.instant);
  const hasNoJobs = definition?.triggers?.needs.length || found.value.waitingRuns.length;
  const isOwed =
    found.value.owedRuns.length > 0 && !definition?.jobs.some((job) => job.name === name);
  if (!definition || !(isOwed || (hasNoJobs && waiting.length > 0))) return false;
  const fields = waiting.flatMap((run) => [
    [`${name} ${zonedTime(run.instant, definition.timezone)}`, firingText(run)] as const,
    ...(run.remedy === "" ? [] : [["", run.remedy] as const]),
  ]);
  const records = waiting.map((run) => ({ ...firingRecord(run), remedy: run.remedy }));
  printRecord({ fields, data: { schedule: name, runs: records }, name }, context);
  return true;
}

/** The jobs of a schedule's runs that have not started. Empty if a step has the schedule's name. */
export async function pendingSteps(client: Client, name: string): Promise<readonly string[]> {
  const found = await client.getSchedule(name);
  const { definition, history = [] } = (found.ok && found.value.schedule) || {};
  if (definition?.jobs.some((job) => job.name === name)) return [];
  return history.flatMap(({ jobs }) =>
    jobs.flatMap(({ id, state }) => (state === "pending" ? id : [])),
  );
}

/** Improves the error for a name that no job has, if a schedule has it. Its runs may have no jobs. */
export async function scheduleInsteadOfJob(
  client: Client,
  name: string,
  failure: NlFailure,
): Promise<NlFailure> {
  if (failure.error.code !== "not_found") return failure;
  const found = await client.getSchedule(name);
  if (!found.ok) return failure;
  const last = lastRun(found.value.schedule?.history ?? []);
  const outcome = last === undefined ? "it has not run yet" : `last run: ${firingText(last)}`;
  const hint = `for its runs: nl schedule history ${name}; for their jobs: nl ps ${name} --date last`;
  return nlFailure("not_found", `${name} is a schedule, not a job; ${outcome}`, hint);
}
