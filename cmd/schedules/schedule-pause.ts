import type { Client, Schedule } from "../../engine/client/client.ts";
import { parseInstant } from "../../engine/documents/parse-time.ts";
import { orderByNeeds } from "../../engine/lib/order-by-needs.ts";
import type { Result } from "../../engine/lib/result.ts";
import { cleanLine } from "../../engine/lib/text/clean-text.ts";
import type { NlError } from "../../engine/model/error-code.ts";
import { counted } from "../../engine/ui/view/format.ts";
import { type Args, switchFlag, valueFlag } from "../cli/args.ts";
import { command } from "../cli/command.ts";
import { promptLine } from "../cli/input/prompt-line.ts";
import { Interrupted } from "../cli/interrupted.ts";
import { NlFailure, orFail } from "../cli/nl-failure.ts";
import { UsageError } from "../cli/usage-error.ts";
import type { World } from "../cli/world.ts";
import { usingScheduleClient } from "../connection/with-schedule-client.ts";
import { zonedTime } from "../print/zoned-time.ts";

type SchedulePauseArgs = Args<typeof SCHEDULE_PAUSE_FLAGS & typeof SCHEDULE_RESUME_FLAGS>;
type Context = { readonly args: SchedulePauseArgs; readonly world: World };
type Schedules = ReadonlyMap<string, Schedule>;
/** Returns the lines to print. */
type Change = (name: string) => Promise<Result<readonly string[], NlError>>;

const NAMES = { name: "NAME", min: 1, max: Infinity, orFlags: ["all"] } as const;

const SCHEDULE_PAUSE_FLAGS = {
  all: switchFlag("Pause every schedule that you may pause"),
  until: valueFlag("TIME", "Resume at this time or after this duration; no paused time starts"),
};

export const schedulePause = command({
  name: "pause",
  summary: "Pause schedules until a time, or until they are resumed",
  operation: "Schedules.PauseSchedule",
  examples: [
    "nl schedule pause nightly report --until monday",
    "nl schedule pause --all --until 2h",
  ],
  positionals: NAMES,
  args: SCHEDULE_PAUSE_FLAGS,
  run: usingScheduleClient(async (client, context) => {
    const { args, world } = context;
    const { schedules, names } = await select(client, args);
    const now = world.now();
    const ends = new Map(names.map((name) => [name, endOf(schedules.get(name), args, now)]));
    // With --all, nobody has chosen to shorten a colleague's pause.
    const isKept = (name: string): boolean =>
      args.all === true && activeFrom(schedules.get(name)) > (ends.get(name) ?? Infinity);
    // A run of a dependent would be stuck as soon as its need is paused.
    const paused = await changeEach(names.toReversed(), context, async (name) => {
      const schedule = schedules.get(name);
      const until = isKept(name) ? schedule?.pausedUntil : ends.get(name);
      const answer = await client.pauseSchedule(name, true, { until });
      if (!answer.ok) return answer;
      const end = until === undefined ? "" : ` until ${zonedTime(until, zoneOf(schedule))}`;
      const text = answer.value.existed
        ? `is already paused${end}`
        : `paused${end}; running jobs continue`;
      return { ok: true, value: [`schedule ${name} ${text}`, ...backfillLines(name, schedule)] };
    });
    const dependents = activeDependents(schedules, paused);
    if (dependents.length === 0) return;
    const { until } = args;
    const flag = until === undefined ? "" : ` --until ${/\s/.test(until) ? `"${until}"` : until}`;
    const [verb, them] = dependents.length === 1 ? ["needs", "it"] : ["need", "them"];
    world.err(
      `warning: ${dependents.join(", ")} ${verb} a paused schedule, and will wait and raise the alert stuck; ` +
        `to pause ${them} too: nl schedule pause ${dependents.join(" ")}${flag}\n`,
    );
  }),
});

const backfillLines = (name: string, schedule: Schedule | undefined): readonly string[] =>
  schedule?.backfill?.state === "running"
    ? [`  its backfill still starts runs; to stop it: nl schedule backfill ${name} --cancel`]
    : [];

const SCHEDULE_RESUME_FLAGS = {
  all: switchFlag("Resume every paused schedule that you may resume"),
  "catch-up": {
    type: "boolean",
    description: "Start the paused times that catch_up keeps, without asking",
    negativeDescription: "Start none of the paused times",
  },
} as const;

export const scheduleResume = command({
  name: "resume",
  summary: "Resume schedules; the paused times follow catch_up",
  operation: "Schedules.PauseSchedule",
  examples: ["nl schedule resume nightly", "nl schedule resume --all --no-catch-up"],
  positionals: NAMES,
  args: SCHEDULE_RESUME_FLAGS,
  run: usingScheduleClient(async (client, context) => {
    const { args } = context;
    const { schedules, names } = await select(client, args);
    const chosen = names.filter((name) => !args.all || isPaused(schedules.get(name)));
    const missed = await withoutCatchUp(client, chosen, context);
    await changeEach(chosen, context, async (name) => {
      const end = missed.includes(name) ? { noCatchUp: true } : {};
      const answer = await client.pauseSchedule(name, false, end);
      if (!answer.ok) return answer;
      const { existed, effects } = answer.value;
      const times = effects.map(({ message }) => `  ${cleanLine(message)}`);
      return {
        ok: true,
        value: [`schedule ${name} ${existed ? "is already active" : "resumed"}`, ...times],
      };
    });
  }),
});

/** Those of `names` that start no paused time. A user may have done that work by hand meanwhile. */
async function withoutCatchUp(
  client: Client,
  names: readonly string[],
  { args, world }: Context,
): Promise<readonly string[]> {
  const given = args["catch-up"];
  if (given !== undefined || !world.inIsTerminal) return given === false ? names : [];
  const due: string[] = [];
  for (const name of names) {
    const { schedule, startsOnResume } = orFail(await client.getSchedule(name));
    if (startsOnResume === undefined) continue;
    world.err(`${name} was paused at its time ${zonedTime(startsOnResume, zoneOf(schedule))}\n`);
    due.push(name);
  }
  if (due.length === 0) return [];
  const question = `start ${due.length === 1 ? "that run" : "these runs"} now? [y/n]`;
  const answer = await promptLine(question, world);
  if (/^y(es)?$/i.test(answer)) return [];
  if (/^no?$/i.test(answer)) return due;
  throw new UsageError("nothing was resumed", "answer y or n, or add --catch-up or --no-catch-up");
}

/** Each of `names` follows those that it needs. An unknown name fails before anything changes. */
async function select(
  client: Client,
  args: SchedulePauseArgs,
): Promise<{ readonly schedules: Schedules; readonly names: readonly string[] }> {
  const given = args.positionals;
  if (args.all && given.length > 0)
    throw new UsageError("--all cannot be combined with names", "omit --all or the names");
  const listed = orFail(await client.listSchedules()).schedules;
  const schedules = new Map(listed.map((one) => [one.definition?.name ?? "", one]));
  for (const name of given.filter((one) => !schedules.has(one)))
    orFail(await client.getSchedule(name));
  const wanted = new Set(args.all ? schedules.keys() : given);
  const order = orderByNeeds(wanted, (name) => needsOf(schedules.get(name)));
  return {
    schedules,
    names: order.ok ? order.value.filter((one) => wanted.has(one)) : [...wanted],
  };
}

/** A schedule that the caller may not change does not stop the others. Returns the changed names. */
async function changeEach(
  names: readonly string[],
  { args, world }: Context,
  change: Change,
): Promise<ReadonlySet<string>> {
  const changed = new Set<string>();
  const forbidden: NlError[] = [];
  if (names.length === 0) world.err("no schedule needs a change\n");
  for (const name of names) {
    if (world.interrupted.aborted) throw new Interrupted("run the command again for the rest");
    const lines = await change(name);
    if (!lines.ok && lines.error.code === "forbidden") {
      forbidden.push(lines.error);
      continue;
    }
    world.err(`${orFail(lines).join("\n")}\n`);
    changed.add(name);
  }
  const [first, ...others] = forbidden;
  if (first === undefined) return changed;
  if (args.all && changed.size > 0) {
    world.err(`not changed: ${counted(forbidden.length, "schedule")} of other users\n`);
    return changed;
  }
  const failure = new NlFailure(first);
  if (!args.all) failure.others.push(...others);
  throw failure;
}

/** Like the other times of a schedule, the end of its pause is in its own time zone. */
function endOf(
  schedule: Schedule | undefined,
  args: SchedulePauseArgs,
  now: number,
): number | undefined {
  const text = args.until;
  if (text === undefined) return undefined;
  // With a time of day, `monday` on a Monday is the next one.
  const instant = /^[a-z]+$/i.test(text) ? `${text} 00:00` : text;
  const end = parseInstant(instant, { now, timezone: zoneOf(schedule), isFuture: true });
  if (!end.ok) throw new UsageError(`--until "${text}" ${end.error}`);
  if (end.value > now) return end.value;
  const time = zonedTime(end.value, zoneOf(schedule));
  throw new UsageError(
    `--until "${text}" is ${time}, which has passed`,
    "give a later date, or a duration such as 2h",
  );
}

/** The active schedules that need one of `names`, also through others. */
function activeDependents(schedules: Schedules, names: ReadonlySet<string>): readonly string[] {
  const needs = [...schedules].flatMap(([name, one]) =>
    needsOf(one).map((need) => ({ name, need })),
  );
  const byNeed = Map.groupBy(needs, ({ need }) => need);
  const found = new Set(names);
  // Iterating over a set also visits what is added meanwhile.
  for (const need of found) for (const { name } of byNeed.get(need) ?? []) found.add(name);
  return [...found.difference(names)].filter((name) => !isPaused(schedules.get(name)));
}

const isPaused = (schedule: Schedule | undefined): boolean => schedule?.definition?.paused === true;

const activeFrom = (schedule: Schedule | undefined): number =>
  isPaused(schedule) ? (schedule?.pausedUntil ?? Infinity) : 0;

const needsOf = (schedule: Schedule | undefined): readonly string[] =>
  schedule?.definition?.triggers?.needs ?? [];

const zoneOf = (schedule: Schedule | undefined): string => schedule?.definition?.timezone ?? "UTC";
