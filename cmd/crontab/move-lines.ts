import { nlFailure } from "../cli/nl-failure.ts";
import type { World } from "../cli/world.ts";
import type { Steps } from "../print/steps.ts";
import { isOwnLine } from "../up/at-boot/cron-line.ts";
import { type Adoption, saveAdoption } from "./adoption.ts";
import { type Applied, applyLines } from "./apply-lines.ts";
import { awaitBetweenStarts, unstartedRuns } from "./between-starts.ts";
import { type ClusterFlags, flagWords, isolatedCommand } from "./cluster-flags.ts";
import type { ListedLine } from "./confirm.ts";
import { readSchedules } from "./crontab-schedules.ts";
import {
  type CrontabText,
  install,
  readInstalled,
  replacedPrefixes,
  withoutAddedLines,
  withSyncLine,
} from "./crontab-text.ts";
import type { EntryLine } from "./entry-lines.ts";
import type { NamedLines } from "./line-names.ts";
import type { Measuring } from "./measure.ts";
import { planMove } from "./plan-move.ts";
import { withoutPrefix, withPrefix } from "./prefix.ts";
import { markAttempted, markCronTimes, markSynced, saveStartScript } from "./start-script.ts";

export type Moving = Measuring & {
  /** The crontab to which the user has agreed. */
  readonly text: CrontabText;
  /** The lines that the preview has listed as staying in cron. */
  readonly staying: readonly ListedLine[];
  readonly sync: readonly string[];
  readonly steps: Steps;
};

export type Moved = {
  readonly count: number;
  /** The lines that stay in cron, although the preview has listed them as moving. */
  readonly rejected: readonly ListedLine[];
  /** The lines that had a prefix already, and that cannot be applied. */
  readonly problems: readonly ListedLine[];
};

export const syncCommand = (cluster: ClusterFlags, env: World["env"]): readonly string[] =>
  isolatedCommand(["crontab", "sync", "--quiet", ...flagWords(cluster)], env);

/**
 * A schedule starts its line only while the crontab has the prefix, and cron only while it has none.
 * The schedules can therefore be created first, and one write of the crontab moves all lines. If the
 * command is killed before that write, cron keeps the lines, and the schedules skip their times.
 */
export async function moveLines(adoption: Adoption, moving: Moving): Promise<Moved> {
  const { client, directory, world, steps } = moving;
  const startedAt = world.now();
  const written = readUnchanged(moving);
  const { foreign } = await readSchedules(client);
  const plan = planMove(written, { ...adoption, foreign });
  // Cron would reject the whole crontab for an invalid line.
  const old = [...plan.adopted.values()].filter((line) => line.isOld && line.translate().ok);
  const text = withPrefixes(
    written,
    old.map((line) => [line.prefix, line]),
  );
  saveStartScript(directory, adoption.measurement, world.env);
  saveAdoption(directory, adoption);
  // A schedule can become due before the crontab has the sync's line, and must raise no alarm.
  markAttempted(directory);
  const applied = await steps.step(
    "creating the schedules",
    () => applyLines(withPrefixes(text, plan.moving), { client, directory, adoption }),
    () => null,
  );
  const { lines } = applied;
  saveAdoption(directory, { ...adoption, lines });
  const problems = withTwins(applied.problems, text, plan.moving);
  await awaitBetweenStarts([...plan.moving.values(), ...plan.returning.values()], {
    steps,
    world,
    unstarted: () => unstartedRuns(client, [...plan.returning.keys()], world),
  });
  if (!Bun.deepEquals(readUnchanged(moving), written)) throw changedMeanwhile();
  const accepted = [...plan.moving].filter(([name]) => !problems.has(name));
  const returned = [...plan.returning.values()].map((line) => [null, line] as const);
  const names = accepted.map(([name]) => name);
  markCronTimes(directory, names, { from: startedAt, to: world.now() });
  install(withSyncLine(withPrefixes(text, [...accepted, ...returned]), moving.sync), world.env);
  markSynced(directory, lines);
  const rowsOf = (named: NamedLines): readonly ListedLine[] =>
    [...named].flatMap(([name, { text }]) => {
      const remark = problems.get(name);
      return remark === undefined ? [] : { text, remark };
    });
  const staysInCron = (name: string): boolean =>
    plan.returning.has(name) || (plan.moving.has(name) && problems.has(name));
  const count = Object.keys(lines).filter((name) => !staysInCron(name)).length;
  const expected = new Set(moving.staying.map((line) => line.text));
  const rejected = [
    ...plan.staying.filter((line) => !expected.has(line.text)),
    ...rowsOf(plan.moving),
  ];
  return { count, rejected, problems: rowsOf(plan.adopted) };
}

/** Adds the lines whose equal stays in cron. With a prefix, they would count as replaced by it. */
function withTwins(
  problems: Applied["problems"],
  text: CrontabText,
  moving: NamedLines,
): Applied["problems"] {
  const accepted = [...moving].filter(([name]) => !problems.has(name));
  const twins = replacedPrefixes(withPrefixes(text, accepted));
  return new Map([
    ...problems,
    ...twins.map((name) => [name, "an equal line stays in cron"] as const),
  ]);
}

/** Only nl's own `@reboot` line may have changed. */
function readUnchanged({ text, world }: Moving): CrontabText {
  const present = withoutAddedLines(readInstalled(world.env));
  const ofUser = (lines: CrontabText): CrontabText => lines.filter((line) => !isOwnLine(line));
  if (Bun.deepEquals(ofUser(present), ofUser(text))) return present;
  throw changedMeanwhile();
}

const changedMeanwhile = (): Error =>
  nlFailure(
    "wrong_state",
    "no line was moved, because your crontab has changed",
    "repeat this command",
  );

/** Replaces the prefixes of these lines. A null name removes it. */
function withPrefixes(
  text: CrontabText,
  lines: Iterable<readonly [string | null, EntryLine]>,
): CrontabText {
  const names = new Map([...lines].map(([name, { at }]) => [at, name]));
  return text.map((line, at) => {
    const name = names.get(at);
    if (name === undefined) return line;
    return name === null ? withoutPrefix(line) : withPrefix(name, withoutPrefix(line));
  });
}
