import { checkOutputs, type Verdict } from "./check-outputs.ts";
import { generateHistory } from "./history.ts";
import { OutputsCluster } from "./outputs-cluster.ts";

const AT_ONCE = 20;
/** With workers, the histories of one group in so many lose a node. */
const LOSS_PERIOD = 25;

/** Starts a cluster, and checks the histories of `count` seeds on it. */
export async function* checkSeeds(
  first: number,
  count: number,
  hasWorkers: boolean,
): AsyncGenerator<Verdict> {
  const cluster = await OutputsCluster.start(hasWorkers);
  try {
    for (let at = 0; at < count; at += AT_ONCE) {
      const losesNode = hasWorkers && (at / AT_ONCE) % LOSS_PERIOD === 1;
      const seeds = Array.from({ length: Math.min(AT_ONCE, count - at) }, (_, i) => first + at + i);
      yield* await checkOutputs(
        cluster,
        seeds.map((seed) => generateHistory(seed, cluster.offer, losesNode)),
      );
    }
  } finally {
    await cluster.close();
  }
}
