import type { Client, Job, ScheduleFiring } from "../../engine/client/client.ts";
import { HISTORY_PAGE_MAX } from "../../engine/schedules/model-definition.ts";
import { runState } from "../../engine/ui/view/schedule-text.ts";
import { orFail } from "../cli/nl-failure.ts";
import { failedJobs } from "./run-failures.ts";

/** At most `limit` runs, for the times from `from` to `to`. */
type Range = {
  readonly limit?: number | null;
  readonly from?: number;
  readonly to?: number;
  readonly foldEmpty?: boolean;
};

type History = {
  readonly runs: readonly ScheduleFiring[];
  readonly timezone: string;
  /** Runs up to this time may be missing. */
  readonly incompleteUntil: number | undefined;
};

/** Each failed run takes a few calls, so only the latest are examined. */
const EXAMINED_MAX = 20;

/** The runs of a schedule, newest first, and its time zone. */
export async function readHistory(
  client: Client,
  name: string,
  { limit: given, from = 0, to = -1, foldEmpty }: Range,
): Promise<History> {
  const wanted = given ?? Number.POSITIVE_INFINITY;
  const runs: ScheduleFiring[] = [];
  let timezone = "UTC";
  let incompleteUntil: number | undefined;
  for (let hasMore = true; hasMore;) {
    const limit = Math.min(wanted - runs.length, HISTORY_PAGE_MAX);
    const oldest = runs.at(-1);
    const page = { limit, before: oldest?.emptySince ?? oldest?.instant ?? to + 1, foldEmpty };
    const { schedule, ...response } = orFail(await client.getScheduleHistory(name, page));
    incompleteUntil = response.incompleteUntil;
    const history = (schedule?.history ?? []).filter(({ instant }) => instant >= from);
    timezone = schedule?.definition?.timezone ?? timezone;
    runs.push(...history.toReversed());
    hasMore = history.length === limit && runs.length < wanted;
  }
  return { runs, timezone, incompleteUntil };
}

export const hasFailed = (run: ScheduleFiring): boolean =>
  ["failed", "cancelled"].includes(runState(run));

/** The failed jobs of the latest failed runs, and each run's `--date`, by its scheduled time. */
export async function failuresByTime(
  client: Client,
  name: string,
  newestFirst: readonly ScheduleFiring[],
): Promise<ReadonlyMap<number, { readonly date: string; readonly jobs: readonly Job[] }>> {
  const found = newestFirst
    .filter((run) => hasFailed(run) && !run.isExpired)
    .slice(0, EXAMINED_MAX)
    .map(async ({ instant }) => {
      const run = await client.getRun(name, new Date(instant).toISOString());
      if (!run.ok) return [];
      return [
        [
          instant,
          { date: run.value.date, jobs: await failedJobs(client, run.value.steps) },
        ] as const,
      ];
    });
  return new Map((await Promise.all(found)).flat());
}
