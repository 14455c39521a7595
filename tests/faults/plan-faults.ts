import { type Draw, seeded } from "../support/seeded.ts";
import type { Fault } from "./history.ts";
import { NODES, SERVERS, WORKERS } from "./node-names.ts";

/** Faults that hit one node together, and are healed together. */
export type Step = {
  readonly node: string;
  readonly faults: readonly Fault[];
  readonly millis: number;
  /** The server is made the leader first. */
  readonly isLeader: boolean;
  /** The faults last beyond `millis`, until a job of the node has started on another one. */
  readonly awaitsLoss?: boolean;
};

export type Plan = {
  /** Brings a cluster of the last release to this build. Empty if it starts with this build. */
  readonly upgrade: readonly Step[];
  /** These run at the same time. The servers share one lane, so that a majority remains. */
  readonly lanes: readonly (readonly Step[])[];
  /** The node that is away for long enough to be declared lost. */
  readonly doomed: string;
  /** The node that is drained when all faults are healed. */
  readonly drained: string;
};

/** The time between two steps of a lane. */
export const PAUSE_MILLIS = 1_500;

/** Longer than the 30 s after which a node is lost, unless a new leader counts them again. */
const OUTAGE_MILLIS = 35_000;

/** Long enough for a file of the workload to cross a slow link. */
const SLOW_MILLIS = 8_000;

/** About what `cut-power-after-exit` takes for its own jobs. */
const AFTER_EXIT_MILLIS = 12_000;

/** An outage leaves the agent or the task host working, or stops the tasks too. */
const OUTAGES: readonly (readonly Fault[])[] = [
  ["partition"],
  ["partition", "kill-agent"],
  ["partition", "freeze-agent"],
  ["partition", "freeze-task-host"],
  ["cut-power"],
];

const WORKER_FAULTS: readonly Fault[] = [
  ...(["kill-agent", "kill-task-host", "crash", "cut-power"] as const),
  ...(["freeze-agent", "freeze-task-host", "freeze-machine"] as const),
  ...(["partition", "partition-inbound", "partition-from-one", "slow-link"] as const),
  ...(["fill-disk", "damage-copies", "drain"] as const),
];
const SERVER_FAULTS: readonly Fault[] = [...WORKER_FAULTS, "corrupt-log"];
const MIXED_VERSION_FAULTS: readonly Fault[] = ["kill-agent", "partition", "freeze-agent"];

/** Odd seeds begin with an upgrade. `millis` is the length of each lane. */
export function planFaults(seed: number, millis: number): Plan {
  const draw = seeded(seed);
  const doomed = pick(draw, [pick(draw, SERVERS), ...WORKERS]);
  const outage = { ...step(draw, doomed, pick(draw, OUTAGES), OUTAGE_MILLIS), awaitsLoss: true };
  const absent = pick(
    draw,
    WORKERS.filter((name) => name !== doomed),
  );
  const absence = step(draw, absent, ["kill-agent"], draw(3) === 0 ? OUTAGE_MILLIS : 3_000);
  // Every run has these, in the lanes that the outage does not fill.
  const other = SERVERS.includes(doomed) ? pick(draw, WORKERS) : pick(draw, SERVERS);
  const always = [
    step(draw, absent, ["cut-power-after-exit"], 0),
    step(draw, other, ["slow-link"], SLOW_MILLIS),
    step(draw, other, ["cut-power"], 500),
  ];
  const lanes = [SERVERS, ...WORKERS.map((name) => [name])].map((nodes) => {
    const steps: Step[] = [outage, absence, ...always].filter(({ node }) => nodes.includes(node));
    const faults = shuffle(draw, nodes === SERVERS ? SERVER_FAULTS : WORKER_FAULTS);
    while (duration(steps) < millis) {
      const fault = faults[steps.length % faults.length] ?? "crash";
      steps.push(step(draw, pick(draw, nodes), [fault], shortMillis(draw, fault)));
    }
    return steps;
  });
  return {
    upgrade: seed % 2 === 1 ? planUpgrade(draw) : [],
    lanes,
    doomed,
    drained: pick(draw, NODES),
  };
}

function planUpgrade(draw: Draw): readonly Step[] {
  const steps = shuffle(draw, NODES).map((node) => step(draw, node, ["upgrade"], 0));
  const mixed = step(draw, pick(draw, SERVERS), [pick(draw, MIXED_VERSION_FAULTS)], 3_000);
  return steps.toSpliced(1 + draw(steps.length - 1), 0, mixed);
}

function step(draw: Draw, node: string, faults: readonly Fault[], millis: number): Step {
  return { node, faults, millis, isLeader: SERVERS.includes(node) && draw(2) === 0 };
}

/** A node checks its disk every 2 s. */
const shortMillis = (draw: Draw, fault: Fault): number =>
  fault === "fill-disk" ? 4_000 + draw(3_000) : 500 + draw(4_000);

const duration = (steps: readonly Step[]): number =>
  steps.reduce((sum, { faults, millis }) => {
    const ownMillis = faults.includes("cut-power-after-exit") ? AFTER_EXIT_MILLIS : 0;
    return sum + ownMillis + millis + PAUSE_MILLIS;
  }, 0);

export function pick<T>(draw: Draw, choices: readonly T[]): T {
  const choice = choices[draw(choices.length)];
  if (choice === undefined) throw new Error("nothing to pick from");
  return choice;
}

const shuffle = <T>(draw: Draw, items: readonly T[]): readonly T[] =>
  items
    .map((item) => ({ item, rank: draw(2 ** 30) }))
    .sort((a, b) => a.rank - b.rank)
    .map(({ item }) => item);
