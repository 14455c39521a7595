import type { ClusterView } from "../../../engine/state/cluster-state.ts";
import type { Fact } from "../../../engine/state/fact.ts";
import type { SimCluster } from "../cluster.ts";
import type { Machine } from "../node/machine.ts";
import type { NodeProfile, ScheduleWorkload } from "../node/node-profile.ts";
import type { SimNode } from "../node/sim-node.ts";
import { triggerProfile } from "../triggers/trigger-profile.ts";
import type { SimRandom } from "../world/sim-random.ts";
import { ChangingRules } from "../zones/changing-rules.ts";
import { WrongClocks } from "./wrong-clocks.ts";

/** The worlds of the `clocks` layer: many leader changes, while a minority of clocks is wrong. */
export const clockProfile = (random: SimRandom): NodeProfile => ({
  ...triggerProfile(random),
  nodeCount: random.pick([3, 3, 5]),
  schedules: random.chance(0.5) ? WrongClocks : ClocksAndRules,
});

/** Each server has its own clock and its own time zone rules. */
class ClocksAndRules implements ScheduleWorkload {
  readonly #parts: readonly ScheduleWorkload[];

  constructor(cluster: SimCluster<SimNode>, random: SimRandom, machines: readonly Machine[]) {
    this.#parts = [new WrongClocks(cluster, random, machines), new ChangingRules(cluster, random)];
  }

  start(): void {
    for (const part of this.#parts) part.start();
  }

  stop(): void {
    for (const part of this.#parts) part.stop();
  }

  onFacts(facts: readonly Fact[], view: ClusterView): void {
    for (const part of this.#parts) part.onFacts(facts, view);
  }

  unmetCondition(view: ClusterView): string {
    return this.#parts.map((part) => part.unmetCondition(view)).find(Boolean) ?? "";
  }
}
