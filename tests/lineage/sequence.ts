import { compareFamilies } from "./kept-families.ts";
import { OPERATIONS, runJobs, startRun } from "./operations.ts";
import { compareReaders } from "./readers.ts";
import { World } from "./world.ts";

const OPERATIONS_MAX = 8;
const CHOICES = OPERATIONS.flatMap(([weight, operation]) =>
  Array.from({ length: weight }, () => operation),
);

/** Applies random operations to nl and to the model. Throws, with the history, if they differ. */
export async function runSequence(seed: number): Promise<World> {
  const world = new World(seed);
  let [compared, index] = [world.nl.state, 0];
  const compare = async (): Promise<void> => {
    const { state } = world.nl;
    if (state === compared && state.appliedIndex === index) return;
    [compared, index] = [state, state.appliedIndex];
    for (const subject of world.subjects) await compareReaders(world, subject);
    compareFamilies(world);
  };
  try {
    startRun(world);
    for (let left = 2 + world.random.below(OPERATIONS_MAX - 1); left > 0; left--) {
      runJobs(world);
      await compare();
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
