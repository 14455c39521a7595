import { FEATURE_LEVEL, OLDEST_LEVEL } from "../../../engine/model/feature-level.ts";
import { type LimitName, type Limits, overrideLimits } from "../../../engine/model/limits.ts";
import { SimRandom } from "../../sim/world/sim-random.ts";
import { SMALL_LIMITS, SMALL_QUEUES } from "../small-limits.ts";
import {
  type Action,
  BEFORE_UNDO,
  CHOICES,
  type Choice,
  createSchedules,
  passTime,
  recreate,
  UPGRADE,
} from "./actions.ts";
import { DAY, MINUTE } from "./definition.ts";
import { compareLogs } from "./logs.ts";
import { type Answers, compareDate, compareHistories } from "./readers.ts";
import { applyPause, changeDefaults, moveToProject, undo } from "./undo.ts";
import { type Setup, World } from "./world.ts";

type Step = { readonly action: Action; readonly code: string; readonly answers: Answers };

const ACTIONS = 12;

/** What the users of a history do. A new action gets a new mix, so that known seeds keep their histories. */
type Mix = {
  readonly choices: readonly Choice[];
  readonly withoutSchedules: readonly (typeof recreate)[];
  readonly limits: Partial<Limits>;
};

const weighted = (choices: typeof CHOICES): readonly Choice[] =>
  choices.flatMap(([weight, choice]) => Array.from({ length: weight }, () => choice));

const USUAL: Mix = {
  choices: weighted(CHOICES),
  withoutSchedules: [recreate, recreate, passTime],
  limits: SMALL_LIMITS,
};

export const WITH_UNDO: Mix = {
  choices: weighted([
    ...CHOICES,
    ...BEFORE_UNDO,
    [12, changeDefaults],
    [12, applyPause],
    [6, moveToProject],
    [60, undo],
  ]),
  withoutSchedules: [undo, undo, recreate, passTime],
  // The ledger does not know the size of a definition.
  limits: { ...SMALL_LIMITS, scheduleChangeBytes: Number.POSITIVE_INFINITY },
};

/**
 * Runs a random history with small limits, and for even seeds again with large ones. Throws, with
 * the history, if nl differs from the ledgers or from itself. Returns the tables that were full.
 */
export async function runSequence(seed: number, mix = USUAL): Promise<ReadonlySet<LimitName>> {
  const random = new SimRandom(seed, "weeks");
  const setup: Setup = {
    seed,
    featureLevel: random.chance(0.25) ? OLDEST_LEVEL : FEATURE_LEVEL,
    failureRate: random.pick([0.1, 0.3, 0.5]),
    settings: random.chance(0.5)
      ? { jobsKeptMillis: 2 * DAY, keepsLastRuns: random.chance(0.4) }
      : {},
  };
  using _ = overrideLimits(SMALL_QUEUES);
  const { steps, reached } = await traced(new World(setup), (world) => explore(world, random, mix));
  if (seed % 2 === 0) {
    await traced(
      new World({
        ...setup,
        ignoresKeep: true,
        keepsFiles: true,
        settings: { jobsKeptMillis: 365 * DAY },
      }),
      (world) => repeat(world, steps),
    );
  }
  return reached;
}

async function traced<T>(world: World, run: (world: World) => Promise<T>): Promise<T> {
  try {
    return await run(world);
  } catch (cause) {
    throw new Error(
      `seed ${world.setup.seed}: ${cause}\n${JSON.stringify(world.setup)}\n${world.trace.join("\n")}`,
      { cause },
    );
  }
}

async function explore(world: World, random: SimRandom, mix: Mix) {
  using limits = overrideLimits(mix.limits);
  world.changeLeader();
  const steps = [
    await perform(world, createSchedules(random)),
    await perform(world, passTime(random, world)),
  ];
  const upgradeAt = 4 + random.below(ACTIONS - 5);
  let comparable = 0;
  while (steps.length < ACTIONS) {
    const action =
      !world.isUpgraded && steps.length === upgradeAt ? UPGRADE : choose(world, random, mix);
    if (action === null) continue;
    steps.push(await perform(world, action));
    if (!world.hasActedOnExpired) comparable = steps.length;
    const runs = world.live.flatMap(({ sortedRuns }) => sortedRuns);
    if (runs.length > 0) await compareDate(world, random.pick(runs));
  }
  await compareLogs(world);
  const reached = new Set(limits.reached);
  if (world.hasDeletedForCapacity) reached.add("finishedJobs");
  return { steps: steps.slice(0, comparable), reached };
}

const choose = (world: World, random: SimRandom, mix: Mix): Action | null =>
  world.live.length === 0
    ? random.pick(mix.withoutSchedules)(random, world)
    : random.pick(mix.choices)(random, world, random.pick(world.live));

async function repeat(world: World, steps: readonly Step[]): Promise<void> {
  for (const { action, code, answers } of steps) {
    const large = await perform(
      world,
      code === "expired" ? { ...action, run: async () => code } : action,
    );
    world.expect("the result with small limits", code, large.code);
    for (const [question, answer] of answers) {
      world.expect(
        "an answer with small limits",
        [question, answer],
        [question, large.answers.get(question)],
      );
    }
  }
}

/** Ends on a whole minute, so that both worlds act at the same times. */
async function perform(world: World, action: Action): Promise<Step> {
  const { nl, trace } = world;
  trace.push(`${new Date(nl.now).toISOString()} ${action.text}`);
  const code = (await action.run(world)) ?? "ok";
  if (code !== "ok") trace.push(`  ${code}`);
  world.work();
  const next = nl.now - (nl.now % MINUTE) + MINUTE;
  world.passUntil(next - MINUTE / 2);
  nl.wait(next - nl.now);
  return { action, code, answers: await compareHistories(world) };
}
