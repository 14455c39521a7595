import { currentPause } from "../../../engine/state/cluster/pause.ts";
import type { ClusterView } from "../../../engine/state/cluster-state.ts";
import type { Fact } from "../../../engine/state/fact.ts";
import type { SimCluster } from "../cluster.ts";
import type { SimNode } from "../node/sim-node.ts";
import type { SimRandom } from "../world/sim-random.ts";

const PAUSE_MILLIS = [20, 900] as const;
const POLL_MILLIS = 100;
/** Of the batches of entries that assign an attempt. */
const PAUSE_CHANCE = 0.04;

/**
 * Pauses the cluster just after assignments, when attempts are on their way to their nodes.
 * `withoutWithdrawnStarts` checks that a node starts none of them once it knows of the pause.
 */
export class ClusterPauses {
  readonly #cluster: SimCluster<SimNode>;
  readonly #random: SimRandom;
  #resumeAtMillis = 0;
  #countedIndex = 0;
  #isStopped = false;

  constructor(cluster: SimCluster<SimNode>, random: SimRandom) {
    this.#cluster = cluster;
    this.#random = random;
    this.#resumeWhenDue();
  }

  onFacts(facts: readonly Fact[], view: ClusterView): void {
    const { time, observer } = this.#cluster;
    const fresh = facts.filter(({ index }) => index > this.#countedIndex);
    this.#countedIndex = Math.max(this.#countedIndex, view.appliedIndex);
    if (currentPause(view) !== undefined) {
      const recalls = fresh.filter(({ kind }) => kind === "attempt-recalled");
      observer.coverage.recalledByPause += recalls.length;
      return;
    }
    const assigns = fresh.some((one) => one.kind === "attempt-changed" && one.state === "assigned");
    if (this.#isStopped || !assigns || !this.#random.chance(PAUSE_CHANCE)) return;
    this.#resumeAtMillis = time.now + this.#random.between(...PAUSE_MILLIS);
    time.after(this.#random.between(0, 10), () => this.#propose("pause-cluster"));
  }

  /** A pause that was already proposed is still resumed. */
  stop(): void {
    this.#isStopped = true;
  }

  #resumeWhenDue(): void {
    const { time } = this.#cluster;
    const leader = this.#cluster.leader();
    const view = leader === null ? undefined : this.#cluster.driver(leader)?.replica.view;
    if (view && currentPause(view) && time.now >= this.#resumeAtMillis)
      this.#propose("resume-cluster");
    time.after(POLL_MILLIS, () => this.#resumeWhenDue());
  }

  #propose(kind: "pause-cluster" | "resume-cluster"): void {
    const leader = this.#cluster.leader();
    if (leader === null) return;
    const body = kind === "pause-cluster" ? { kind, message: "" } : { kind };
    this.#cluster.within(leader, ({ replica }) => {
      replica.propose({ principal: "user/sim:admin", body }, () => {});
    });
  }
}
