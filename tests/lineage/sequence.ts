import { overrideLimits } from "../../engine/model/limits.ts";
import { SimRandom } from "../sim/world/sim-random.ts";
import { compareColours } from "./colours.ts";
import { compareFamilies } from "./kept-families.ts";
import { OPERATIONS, passWeeks, runJobs, startRun } from "./operations.ts";
import { compareReaders } from "./readers.ts";
import { SMALL_LIMITS } from "./small-limits.ts";
import { World } from "./world.ts";

/** The model expects every dead letter. */
const LIMITS_OF_ODD_SEEDS = { ...SMALL_LIMITS, deadLetters: 1_000 };
const OPERATIONS_MAX = 8;
const CHOICES = OPERATIONS.flatMap(([weight, operation]) =>
  Array.from({ length: weight }, () => operation),
);

/** Applies random operations to nl and to the model. Throws, with the history, if they differ. */
export async function runSequence(seed: number): Promise<World> {
  using _ = overrideLimits(seed % 2 === 1 ? LIMITS_OF_ODD_SEEDS : {});
  const world = new World(seed);
  const weeks = new SimRandom(seed, "weeks");
  let [compared, index] = [world.nl.state, 0];
  const compare = async (): Promise<void> => {
    const { state } = world.nl;
    if (state === compared && state.appliedIndex === index) return;
    [compared, index] = [state, state.appliedIndex];
    for (const subject of world.subjects) await compareReaders(world, subject);
    await compareColours(world);
    compareFamilies(world);
  };
  try {
    startRun(world);
    for (let left = 2 + world.random.below(OPERATIONS_MAX - 1); left > 0; left--) {
      runJobs(world);
      await compare();
      if (weeks.chance(0.15)) {
        passWeeks(world);
        await compare();
      }
      await world.random.pick(CHOICES)(world);
      await compare();
    }
    runJobs(world);
    await compare();
  } catch (cause) {
    throw new Error(`seed ${seed}: ${cause}\n${world.trace.join("\n")}`, { cause });
  }
  return world;
}
