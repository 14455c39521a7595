import { FEATURE_LEVEL, OLDEST_LEVEL } from "../../../engine/model/feature-level.ts";
import { cancelWaitingRun } from "../../../engine/schedules/api/get-run.ts";
import { SimRandom } from "../../sim/world/sim-random.ts";
import { actionsOf, duringRun, passTime } from "./actions.ts";
import { describeGraph } from "./graph.ts";
import { deadlines } from "./invariants/deadlines.ts";
import { honesty } from "./invariants/honesty.ts";
import { keptFiles } from "./invariants/kept-files.ts";
import { noLoss } from "./invariants/no-loss.ts";
import { noSilentRows } from "./invariants/no-silent-wait.ts";
import { noSurprises } from "./invariants/no-surprises.ts";
import { calmProgress, feedProgress } from "./invariants/progress.ts";
import { Violation } from "./invariants/violation.ts";
import { successOf } from "./load-cluster.ts";
import { CALM } from "./programs.ts";
import { type Action, ownerOf } from "./repairs.ts";
import { randomSetup } from "./setup.ts";
import { type Invariant, World } from "./world.ts";

export type HistoryOptions = {
  readonly invariants?: readonly ((world: World) => Invariant)[];
  /** The indexes of the actions to leave out. */
  readonly omitted?: readonly number[];
};

export type Failure = { readonly kind: string; readonly text: string };

const ACTION_COUNT = 5;
/** Between a feed's last poll for one day and its first for the next. */
const FEED_OPENING = "20:00";

/** The calm runs always add `calmProgress`. */
const INVARIANTS = [noLoss, feedProgress, honesty, noSilentRows, deadlines, keptFiles, noSurprises];

/** Runs the history of a seed. Returns null if every invariant has held. */
export async function runHistory(
  seed: number,
  options: HistoryOptions = {},
): Promise<Failure | null> {
  const { invariants = INVARIANTS, omitted = [] } = options;
  const setup = randomSetup(seed);
  const world = new World(setup, setup.upgrades ? OLDEST_LEVEL : FEATURE_LEVEL);
  const actions = actionsOf(setup);
  const random = new SimRandom(seed, "actions");
  try {
    await world.apply(setup.source === "feed" ? { doneFrom: FEED_OPENING } : {});
    await world.settle();
    if (setup.upgrades) await runAndUpgrade(world, random);
    world.invariants = invariants.map((create) => create(world));
    for (let index = 0; index < ACTION_COUNT; index++) {
      if (omitted.includes(index)) continue;
      random.goTo(index);
      world.beginAction(index);
      await (index === 0 ? passTime : random.pick(actions))(world, random);
    }
    await endCalmly(world);
    return null;
  } catch (error) {
    return failureOf(world, error);
  }
}

/** The same kind of failure, without the actions that it does not need. */
export async function shrink(seed: number, failure: Failure): Promise<Failure> {
  const omitted: number[] = [];
  let smallest = failure;
  for (let index = ACTION_COUNT - 1; index >= 0; index--) {
    const smaller = await runHistory(seed, { omitted: [...omitted, index] });
    if (smaller?.kind !== failure.kind) continue;
    omitted.push(index);
    smallest = smaller;
  }
  return smallest;
}

const runAndUpgrade: Action = async (world, random) => {
  const { graph } = world.setup;
  const upgrade = async (): Promise<void> => {
    world.note("upgrade");
    world.cluster.nl.upgrade();
    await world.settle();
  };
  await passTime(world, random);
  await (graph.carries ? duringRun(upgrade)(world, random) : upgrade());
};

/** Three runs without faults, with new rows everywhere, and with every required condition true. */
async function endCalmly(world: World): Promise<void> {
  const { cluster, setup } = world;
  const runOnce = async (): Promise<void> => {
    const { nextAt } = cluster.status("load");
    await world.pass(nextAt - world.now);
    const report = cluster.status("report");
    if (report.lastAt < nextAt) await world.pass(report.nextAt - world.now);
  };
  world.note("the calm runs begin");
  world.rates = CALM;
  await runOnce();
  // A poll makes up for a failed one if it is frequent or has a cursor.
  // Otherwise, its dependent awaits a decision.
  const catchesUp = setup.source === "feed" || (setup.graph.polls && setup.graph.carries);
  if (!catchesUp)
    for (const { instant } of (await cluster.get("report")).waitingRuns)
      successOf(
        await cancelWaitingRun(cluster.context, ownerOf(world), { name: "report", instant }),
      );
  world.invariants = [...world.invariants, calmProgress(world)];
  await runOnce();
  await runOnce();
  for (const invariant of world.invariants) await invariant.finish?.();
}

function failureOf({ setup, trace }: World, error: unknown): Failure {
  const { seed, source, settings } = setup;
  const { steps, ...fields } = setup.definition;
  const isViolation = error instanceof Violation;
  const lines = [
    `seed ${seed}: ${isViolation ? error.message : Bun.inspect(error)}`,
    `  ${source} ${JSON.stringify({ ...fields, ...settings })}`,
    describeGraph(steps),
    ...trace,
  ];
  const kind = isViolation ? `${error.invariant}: ${error.what}` : String(error);
  return { kind, text: lines.join("\n") };
}
