import type { Client, Job } from "../../engine/client/client.ts";
import { pause } from "../../engine/client/pause.ts";
import { UNKNOWN_AGE_MILLIS } from "../../engine/model/wire/unknown-age.ts";
import { type Args, isAnyGiven, switchFlag, valueFlag } from "../cli/args.ts";
import { command } from "../cli/command.ts";
import { timeArg, timeFlag } from "../cli/input/time-flags.ts";
import { programName } from "../cli/program-name.ts";
import { EXIT_INTERRUPTED } from "../cli/report-error.ts";
import { UsageError } from "../cli/usage-error.ts";
import type { CommandContext, World } from "../cli/world.ts";
import { usingClient } from "../connection/with-client.ts";
import { isForPeople, outputFormat } from "../print/print.ts";
import { afterControl, CLEAR_SCREEN } from "../print/terminal-controls.ts";
import { DATE_ARGS, noteOutcome } from "../schedules/named-run.ts";
import { noteOneTimeSchedules } from "../schedules/note-one-time.ts";
import { withFailedItems } from "../schedules/run-failures.ts";
import { LIMIT_ARG, LIMIT_DEFAULT, listLimit } from "./list-limit.ts";
import { OwnedList } from "./owned-list.ts";
import { jobPrinting, pastJobPrinting } from "./print-jobs.ts";
import type { JobPage } from "./select/job-pages.ts";
import { LIVE_STATES } from "./select/job-states.ts";
import { Missing, namedJobPages } from "./select/named-job-pages.ts";
import { type JobSelector, type Selection, selectJobs } from "./select/select-jobs.ts";
import { hasFilter, isNamed, SELECT_ARGS, SOME_JOBS } from "./select/selection.ts";
import { readSortOrder } from "./select/sort-jobs.ts";
import { RunningUsage } from "./usage/running-usage.ts";

const FLAGS = {
  ...SELECT_ARGS,
  ...DATE_ARGS,
  all: switchFlag("Include finished jobs (also -a)"),
  at: timeArg("List the jobs that ran or waited at this time"),
  limit: LIMIT_ARG,
  sort: valueFlag("KEY", "Sort by id, name, state, node, age or took; -KEY reverses the order"),
  watch: switchFlag("Refresh the list every 2 seconds"),
  stale: switchFlag("Read from the contacted node without a quorum; results may be stale"),
};

export type PsArgs = Args<typeof FLAGS>;

export const ps = command({
  name: "ps",
  summary: "List unfinished jobs, or all jobs with --all, newest first",
  operation: "Jobs.ListJobs",
  examples: [
    "nl ps",
    "nl ps --all --name 'train-*'",
    "nl ps --state failed --since 1d -o wide",
    "nl ps --at 03:00",
    "nl ps nightly --date yesterday",
    "nl ps -q",
  ],
  args: FLAGS,
  alone: { "-a": "all" },
  positionals: { ...SOME_JOBS.positionals, min: 0 },
  run: usingClient((client, { args, world }) =>
    args.watch ? watchJobs(client, args, world) : listJobs(client, args, world),
  ),
});

type Lister = JobSelector & Pick<Client, "getJob" | "getLiveUsage" | "listSchedules" | "whoAmI">;

const WATCH_MILLIS = 2_000;
/** Rows taken by the header, the footer and the cursor line. */
const RESERVED_ROWS = 4;

/** Redraws the list periodically, with as many jobs as fit in the terminal. */
async function watchJobs(client: Lister, args: PsArgs, world: World): Promise<number> {
  if (!world.outIsTerminal) {
    throw new UsageError("--watch needs a terminal", "to wait until jobs finish, use nl wait");
  }
  while (!world.interrupted.aborted) {
    let screen = "";
    const draw = (text: string | Uint8Array): void => {
      screen += text;
    };
    const limit = Math.max(1, world.rows - RESERVED_ROWS);
    await listJobs(client, args, { ...world, out: draw, err: draw }, limit);
    world.out(afterControl(CLEAR_SCREEN, screen));
    await pause(WATCH_MILLIS, world.interrupted);
  }
  return EXIT_INTERRUPTED;
}

export async function listJobs(
  client: Lister,
  args: PsArgs,
  world: World,
  pageLength = LIMIT_DEFAULT,
): Promise<number> {
  const limit = listLimit({ args, world }, pageLength);
  const order = readSortOrder(args, world.now());
  const activeAt = pastTimeOf(args, world);
  const missing = new Missing({ args, world });
  const context = { args, world };
  const isList = !isNamed(args);
  const pages = await pagesToPrint(client, context, { limit, order, activeAt, missing });
  const listed = await printPages(client, pages, context);
  if (args.stale) reportStaleness(listed.ageMillis, world);
  if (isList || listed.isCut) reportOmittedJobs(listed, args, world);
  if (!isList) return missing.exitCode(listed.count);
  if (listed.count === 0 && isPlainTable(args)) await noteOneTimeSchedules(client, world);
  return 0;
}

const isPlainTable = (args: PsArgs): boolean =>
  isForPeople(outputFormat(args)) &&
  !hasFilter(args, "all") &&
  !isAnyGiven(args, ["flow", "at", "stale", "watch"]);

type Listing = {
  readonly limit: number;
  readonly order: ReturnType<typeof readSortOrder>;
  readonly activeAt: number | undefined;
  readonly missing: Missing;
};

async function pagesToPrint(
  client: Lister,
  context: CommandContext<PsArgs>,
  { limit, order, activeAt, missing }: Listing,
): Promise<AsyncIterable<JobPage>> {
  const { args, world } = context;
  const stale = args.stale === true;
  // Programs pass this list on to commands that destroy jobs.
  const selects = { stale, activeAt, withElements: isForPeople(outputFormat(args)) };
  if (isNamed(args)) {
    const selections = await selectJobs(client, context, { states: [], selects });
    for (const { run } of selections) noteOutcome(run?.flow, world);
    const pages = namedJobPages(client, { selections, stale }, missing.add);
    const isCut = order !== null || selections.some(({ isListed }) => isListed);
    return isCut ? sorted(pages, order ?? (() => 0), limit) : pages;
  }
  const states = args.all || activeAt !== undefined ? [] : LIVE_STATES;
  const wanted = { states, selects, ...(order === null && { limit }) };
  const pages = listedPages(await selectJobs(client, context, wanted));
  return order === null ? pages : sorted(pages, order, limit);
}

async function* listedPages(selections: readonly Selection[]): AsyncGenerator<JobPage> {
  for await (const { jobs, isLast, ...page } of selections[0]?.pages() ?? []) {
    yield { ...page, jobs: jobs.flatMap(({ job }) => job ?? []), nextCursor: isLast ? "" : "more" };
  }
}

function pastTimeOf(args: PsArgs, world: World): number | undefined {
  if (args.at === undefined) return undefined;
  if (args.date !== undefined)
    throw new UsageError("--date cannot be combined with --at", "use one of them");
  if (args.positionals.length > 0) {
    throw new UsageError("ids cannot be combined with --at", "use either ids or filter flags");
  }
  const at = timeFlag("at", args.at, world);
  if (at <= world.now()) return at;
  throw new UsageError(`--at "${args.at}" is in the future`, "use a past time");
}

/** Sorting needs the full list, even if only part of it is shown. */
async function* sorted(
  pages: AsyncIterable<JobPage>,
  order: (one: Job, other: Job) => number,
  limit: number,
): AsyncGenerator<JobPage> {
  const all: Job[] = [];
  let ageMillis = 0;
  for await (const page of pages) {
    all.push(...page.jobs);
    ageMillis = Math.max(ageMillis, page.ageMillis);
  }
  const jobs = all.sort(order).slice(0, limit);
  const nextCursor = jobs.length < all.length ? "more" : "";
  yield { jobs, total: all.length, ageMillis, nextCursor };
}

type Listed = {
  readonly count: number;
  /** 0: not counted. */
  readonly total: number;
  /** Staleness of the oldest page. */
  readonly ageMillis: number;
  /** True if the list was truncated to the limit. */
  readonly isCut: boolean;
};

async function printPages(
  client: Lister,
  pages: AsyncIterable<JobPage>,
  { args, world }: CommandContext<PsArgs>,
): Promise<Listed> {
  const format = outputFormat(args);
  const usage = new RunningUsage(client);
  const now = world.now();
  const printing = args.at !== undefined ? pastJobPrinting(now) : jobPrinting(now, usage.of);
  const list = new OwnedList(printing, {
    format,
    world,
    client: args.stale ? null : client,
  });
  let listed: Listed = { count: 0, total: 0, ageMillis: 0, isCut: false };
  for await (const { jobs, total, ageMillis, nextCursor } of pages) {
    if (format === "wide") await usage.load(jobs);
    await list.add(isForPeople(format) ? await withFailedItems(client, jobs) : jobs);
    listed = {
      count: listed.count + jobs.length,
      total,
      ageMillis: Math.max(listed.ageMillis, ageMillis),
      isCut: nextCursor !== "",
    };
  }
  list.end();
  return listed;
}

function reportStaleness(ageMillis: number, world: World): void {
  const isKnown = ageMillis < UNKNOWN_AGE_MILLIS;
  const age = isKnown ? `at most ${(ageMillis / 1000).toFixed(1)} s ago` : "at an unknown time";
  world.err(`stale read: the node was last up to date ${age}\n`);
}

function reportOmittedJobs({ count, total, isCut }: Listed, args: PsArgs, world: World): void {
  const isOfAllStates = args.all === true || isAnyGiven(args, ["state", "at"]);
  if (count === 0 && !isOfAllStates && isForPeople(outputFormat(args))) {
    world.err(
      `no pending or running jobs; to list finished jobs: ${programName(world.env)} ps --all\n`,
    );
  }
  const all = total === 0 ? "" : ` of ${total}`;
  if (isCut) world.err(`showing ${count}${all}; more with --limit\n`);
}
