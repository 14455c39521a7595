import { removeSchedule, runSchedule } from "../../../engine/schedules/api/change-schedule.ts";
import { pauseSchedule } from "../../../engine/schedules/api/pause-schedule.ts";
import type { RunScheduleRequest } from "../../../proto/gen/nl/v1/schedules.ts";
import { HOUR } from "../weeks/definition.ts";
import type { Definition } from "./definition.ts";
import { describeGraph, randomGraph } from "./graph.ts";
import { Violation } from "./invariants/violation.ts";
import { successOf } from "./load-cluster.ts";
import {
  type Action,
  answerOf,
  backfillLoad,
  backfillReport,
  cancel,
  ownerOf,
  remove,
  rerun,
  rerunToScratch,
} from "./repairs.ts";
import { daily, randomPolicies, randomRates, randomTimes, type Setup } from "./setup.ts";
import type { World } from "./world.ts";

type Weighted = readonly (readonly [number, Action])[];

export const passTime: Action = (world, random) =>
  world.pass(random.pick(world.setup.source === "feed" ? [9, 17] : [21, 24]) * HOUR);

const changeRates: Action = (world, random) => {
  world.rates = randomRates(random);
  return world.pass(random.pick([9, 24, 74]) * HOUR);
};

const outage: Action = async (world, random) => {
  world.grow();
  world.cluster.nl.wait(random.pick([9, 31, 50]) * HOUR);
  world.note("an outage ends");
  world.intervene({ kind: "interrupt" });
  await world.settle();
};

const changeLeader: Action = async (world) => {
  world.note("a new leader starts from a snapshot");
  world.cluster.changeLeader();
  await world.settle();
};

async function edit(world: World, change: Partial<Definition>): Promise<void> {
  world.note(`apply ${change.steps ? `\n${describeGraph(change.steps)}` : JSON.stringify(change)}`);
  await world.apply(change);
  await world.settle();
}

const editPolicies: Action = (world, random) => edit(world, randomPolicies(random));

const editTimes: Action = (world, random) => {
  world.intervene({ kind: "interrupt" });
  return edit(world, { times: randomTimes(random) });
};

/** 16:00 in UTC is 01:00 on the next date in Tokyo. */
const moveAndBackfill: Action = async (world, random) => {
  const moves = [
    { times: daily(1), timezone: "Asia/Tokyo" },
    { times: daily(16), timezone: "UTC" },
    { times: daily(3), timezone: "UTC" },
  ];
  await edit(world, random.pick(moves));
  await backfillLoad(world, random);
};

const fixAndRerun: Action = async (world, random) => {
  const hasParameters = world.definition.version !== null;
  if (hasParameters && random.chance(0.7)) await edit(world, { version: `v${random.below(99)}` });
  else await edit(world, { steps: randomGraph(random, world.setup.graph) });
  await rerun(world, random);
};

const handOver: Action = (world) =>
  edit(world, { owner: world.definition.owner === "alice" ? "bob" : "alice" });

/** The runs that have started finish meanwhile. Only the same owner continues from the cursor. */
const recreate: Action = async (world, random) => {
  const { cluster, definition } = world;
  const owner = random.chance(0.6) ? definition.owner : `heir-${cluster.newId()}`;
  const hadCursor = (await cluster.get("load")).carried !== undefined;
  for (const name of ["report", "load"])
    successOf(await removeSchedule(cluster.context, ownerOf(world), { name }));
  world.note(`remove the schedules, and later apply them as ${owner}`);
  world.intervene({ kind: "remove-schedule" });
  if (owner !== definition.owner) world.intervene({ kind: "rewind" });
  cluster.jobsLeft = Number.POSITIVE_INFINITY;
  cluster.nl.wait(random.pick([0, 9, 31]) * HOUR);
  cluster.settle();
  const warning = (await world.apply({ owner })).find(({ kind }) => kind === "carried");
  if (hadCursor && warning === undefined)
    throw new Violation("no surprises", "no warning says what became of the cursor", owner);
  const isNamed = warning?.message.includes("continues from") ?? false;
  const continues = (await cluster.get("load")).carried !== undefined;
  if (continues !== isNamed || (continues && owner !== definition.owner))
    throw new Violation("no surprises", "a new schedule has an unexpected cursor", owner);
  await world.settle();
};

const pause: Action = async (world, random) => {
  for (const paused of [true, false]) {
    successOf(await pauseSchedule(world.cluster.context, ownerOf(world), { name: "load", paused }));
    world.note(paused ? "pause" : "resume");
    await world.settle();
    if (paused) await random.pick([passTime, passTime, rerun, runNow])(world, random);
  }
};

async function start(world: World, fields: Partial<RunScheduleRequest> = {}): Promise<void> {
  const { context, newId } = world.cluster;
  world.grow();
  const request = { name: "load", jobId: newId(), parameters: {}, ...fields };
  const result = await runSchedule(context, ownerOf(world), request);
  world.note(`run ${JSON.stringify(fields)}: ${answerOf(result)}`);
  await world.settle();
}

const runNow: Action = (world) => start(world);

const runTrial: Action = async (world, random) => {
  if (world.definition.version === null) return;
  await start(world, { parameters: { target: "scratch" } });
  if (world.setup.graph.carries && random.chance(0.5)) await fixAndRerun(world, random);
};

const rewind: Action = async (world, random) => {
  const { carried } = await world.cluster.get("load");
  const earlier = Math.max(0, Number(carried?.value ?? 0) - random.pick([1, 30]) * HOUR);
  world.intervene({ kind: "rewind" });
  await start(
    world,
    random.chance(0.3) ? { unsetPreviousResult: true } : { previousResult: `${earlier}` },
  );
};

/** Performs an action while a run waits between two of its steps. */
export const duringRun =
  (...actions: readonly Action[]): Action =>
  async (world, random) => {
    world.cluster.jobsLeft = random.pick([0, 1, 1, 2, 3]);
    world.note(`the node takes ${world.cluster.jobsLeft} more jobs`);
    await start(world);
    world.cluster.jobsLeft = 0;
    await random.pick(actions)(world, random);
    world.note("the node takes every job");
    world.intervene({ kind: "interrupt" });
    world.cluster.jobsLeft = Number.POSITIVE_INFINITY;
    await world.settle();
  };

const loseFiles: Action = async (world) => {
  world.note("the files of a step are lost");
  world.cluster.loseFiles();
  const { history } = await world.cluster.get("load");
  for (const { instant } of history) world.intervene({ kind: "reread", at: instant });
};

/** The sinks keep what was loaded after the backup. */
const restore: Action = async (world, random) => {
  world.note("take a backup");
  const restoreBackup = world.cluster.backUp();
  world.cluster.jobsLeft = Number.POSITIVE_INFINITY;
  await world.pass(random.pick([0, 17]) * HOUR);
  world.note("restore the backup");
  restoreBackup();
  world.intervene({ kind: "restore" });
  await world.settle();
};

const WAITING: Weighted = [
  [3, passTime],
  [2, changeRates],
  [1, changeLeader],
  [1, editPolicies],
];

const REPAIRING: Weighted = [...WAITING, [7, rerun], [5, backfillLoad]];

const DATED: Weighted = [...REPAIRING, [5, backfillReport], [2, fixAndRerun]];

const INBOX: Weighted = [...REPAIRING, [2, runNow], [2, fixAndRerun], [1, remove], [1, pause]];

const CURSOR: Weighted = [
  ...INBOX,
  [3, fixAndRerun],
  [3, rerunToScratch],
  [2, runTrial],
  [1, rewind],
  [1, editTimes],
  [1, handOver],
  [1, recreate],
  [1, outage],
  [4, duringRun(passTime, rerun, cancel, remove, handOver, recreate, backfillLoad)],
  [2, duringRun(loseFiles)],
];

/** Each action as often as its weight. */
export function actionsOf(setup: Setup): readonly Action[] {
  const restores: Weighted = [
    [1, restore],
    [2, duringRun(restore)],
  ];
  const cursor = [...CURSOR, ...restores];
  const moves: Weighted = setup.definition.doneBy === null ? [[6, moveAndBackfill]] : [];
  const bySource: Readonly<Record<Setup["source"], Weighted>> = {
    table: cursor,
    log: [...cursor, [6, backfillLoad]],
    inbox: INBOX,
    dated: [...DATED, ...moves],
    feed: [...WAITING, [2, runTrial]],
  };
  return bySource[setup.source].flatMap(([weight, action]) => Array<Action>(weight).fill(action));
}
