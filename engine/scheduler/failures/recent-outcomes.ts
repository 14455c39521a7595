import type { NodeId } from "../../model/ids.ts";
import { FAILURES_KEPT_MILLIS } from "./streaks.ts";

type Recent = { readonly failures: boolean[]; failed: number; failedAt: number };

const KEPT_MAX = 20;
const FAILED_MIN = 5;
const OTHERS_MIN = 3;
/** A node stands out if it fails at least half of its jobs, and this many times the others' share. */
const RATIO_MIN = 4;

/** Whether each node's latest separate jobs failed. They differ, so this never affects placement. */
export class RecentOutcomes {
  readonly #nodes = new Map<NodeId, Recent>();

  note(nodeId: NodeId, isFailure: boolean, at: number): void {
    const recent = this.#nodes.get(nodeId) ?? { failures: [], failed: 0, failedAt: 0 };
    this.#nodes.set(nodeId, recent);
    recent.failed += Number(isFailure);
    if (recent.failures.push(isFailure) > KEPT_MAX)
      recent.failed -= Number(recent.failures.shift());
    if (isFailure) recent.failedAt = at;
  }

  forget(nodeId: NodeId): void {
    this.#nodes.delete(nodeId);
  }

  /** The nodes on which failures cluster, with the evidence. */
  *clusters(now: number): Generator<readonly [NodeId, string]> {
    let [allFailed, all] = [0, 0];
    for (const { failures, failed } of this.#nodes.values()) {
      allFailed += failed;
      all += failures.length;
    }
    for (const [nodeId, { failures, failed, failedAt }] of this.#nodes) {
      const [othersFailed, others] = [allFailed - failed, all - failures.length];
      const share = failed / failures.length;
      if (failed < FAILED_MIN || others < OTHERS_MIN) continue;
      if (now - failedAt >= FAILURES_KEPT_MILLIS) continue;
      if (share < 1 / 2 || share < (RATIO_MIN * othersFailed) / others) continue;
      const elsewhere = `${othersFailed} of ${others} on other nodes`;
      yield [nodeId, `${failed} of its last ${failures.length} jobs failed, against ${elsewhere}`];
    }
  }
}
