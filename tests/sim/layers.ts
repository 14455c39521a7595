import { createBoundWorld } from "./bound/bound-world.ts";
import { brokenProfile } from "./broken/broken-profile.ts";
import { carryProfile } from "./carry/carried-count.ts";
import { clockProfile } from "./clocks/clock-profile.ts";
import { createClonesWorld } from "./clones/clones-world.ts";
import { CoreSimulation } from "./core/core-simulation.ts";
import { eventsProfile } from "./events/node-events.ts";
import { leaseProfile } from "./lease/lease-profile.ts";
import { createMachinesWorld } from "./machines/machines-world.ts";
import { bucketProfile, storeProfile } from "./node/node-profile.ts";
import { NodeSimulation } from "./node/node-simulation.ts";
import { createOldWorld } from "./old/old-world.ts";
import { pauseProfile } from "./pauses/pause-profile.ts";
import { createPersonalWorld } from "./personal/personal-world.ts";
import { createRecordsWorld } from "./records/records-world.ts";
import { type CreateWorld, type Limits, NO_LIMITS, type Trace, type World } from "./run.ts";
import { SqliteSimulation } from "./sqlite/sqlite-simulation.ts";
import { keepProfile } from "./store/kept-runs.ts";
import { temporaryProfile } from "./temporary/temporary-profile.ts";
import { triggerProfile } from "./triggers/trigger-profile.ts";
import { turnsProfile } from "./turns/batch-and-runs.ts";
import { zoneProfile } from "./zones/changing-rules.ts";

const LYING_DISKS = { lostSyncChance: 0.05 };

const LAYERS: Readonly<Record<string, CreateWorld>> = {
  core: (seed, trace, limits) => new CoreSimulation(seed, trace, limits),
  node: (seed, trace, limits) => new NodeSimulation(seed, trace, limits),
  store: (seed, trace, limits) => new NodeSimulation(seed, trace, limits, storeProfile),
  bucket: (seed, trace, limits) => new NodeSimulation(seed, trace, limits, bucketProfile),
  lease: (seed, trace, limits) => new NodeSimulation(seed, trace, limits, leaseProfile),
  pauses: (seed, trace, limits) => new NodeSimulation(seed, trace, limits, pauseProfile),
  events: (seed, trace, limits) => new NodeSimulation(seed, trace, limits, eventsProfile),
  broken: (seed, trace, limits) => new NodeSimulation(seed, trace, limits, brokenProfile),
  triggers: (seed, trace, limits) => new NodeSimulation(seed, trace, limits, triggerProfile),
  turns: (seed, trace, limits) => new NodeSimulation(seed, trace, limits, turnsProfile),
  clocks: (seed, trace, limits) => new NodeSimulation(seed, trace, limits, clockProfile),
  zones: (seed, trace, limits) => new NodeSimulation(seed, trace, limits, zoneProfile),
  carry: (seed, trace, limits) => new NodeSimulation(seed, trace, limits, carryProfile),
  keep: (seed, trace, limits) => new NodeSimulation(seed, trace, limits, keepProfile),
  machines: createMachinesWorld,
  personal: createPersonalWorld,
  clones: createClonesWorld,
  bound: createBoundWorld,
  old: createOldWorld,
  records: createRecordsWorld,
  temporary: (seed, trace, limits) => new NodeSimulation(seed, trace, limits, temporaryProfile),
  // Must fail: it shows that the checkers detect lost fsyncs.
  lying: (seed, trace, limits) => new CoreSimulation(seed, trace, { ...limits, ...LYING_DISKS }),
  sqlite: (seed, trace, limits) => new SqliteSimulation(seed, trace, limits),
};

/** The worlds that `bun run sim` knows. */
export const LAYER_NAMES: readonly string[] = Object.keys(LAYERS);

/** The world of a seed; throws when there is no such layer. */
export function createWorld(
  layer: string,
  seed: number,
  { trace = null, limits = NO_LIMITS }: { readonly trace?: Trace; readonly limits?: Limits } = {},
): World {
  const create = LAYERS[layer];
  if (create === undefined) throw new Error(`no layer ${layer}`);
  return create(seed, trace, limits);
}
