import { assert } from "../../lib/assert.ts";
import type { NodeId } from "../../model/ids.ts";
import type { Applying } from "../applying.ts";
import type { Attempt, NodeRecord } from "../cluster-state.ts";
import type { Outcome } from "../command.ts";
import { settleJob } from "../jobs/attempts/settle-job.ts";
import { specOf } from "../jobs/spec-of.ts";
import type { LogCommand } from "../log-command.ts";
import { parseEnum } from "../parse-enum.ts";

type MarkNode = {
  readonly kind: "mark-node";
  readonly nodeId: NodeId;
  readonly liveness: "alive" | "lost";
};

export const MARK_NODE: LogCommand<MarkNode, "markNode"> = {
  kind: "mark-node",
  wireCase: "markNode",
  level: 1,
  encode: (body) => body,
  decode: ({ nodeId, liveness }) => ({
    kind: "mark-node",
    nodeId: nodeId as NodeId,
    liveness: parseEnum(["alive", "lost"], liveness),
  }),
  describe: ({ nodeId, liveness }) => `mark ${nodeId} ${liveness}`,
  apply: applyMarkNode,
};

/**
 * Records the leader's liveness decision. `lost` ends the node's live attempts, whose tasks fencing
 * has already stopped. `alive` makes the node eligible again and restores no attempt.
 */
function applyMarkNode(applying: Applying, command: MarkNode): Outcome {
  const { nodeId, liveness } = command;
  const node = applying.state.nodes.get(nodeId);
  if (node === undefined) return { kind: "refused", rejection: { kind: "unknown-node", nodeId } };
  if (node.liveness === liveness) return applying.done(true);
  applying.putNode({ ...node, liveness });
  if (liveness === "lost") loseAttempts(applying, node);
  return applying.done();
}

function loseAttempts(applying: Applying, node: NodeRecord): void {
  for (const attempt of applying.state.liveAttempts(node.id)) {
    if (waitsForNode(applying, attempt)) continue;
    const lost: Attempt = {
      ...attempt,
      state: "lost",
      finishedAt: applying.at,
      detail: `node ${node.id} was lost`,
    };
    applying.putAttempt(lost);
    settleJob(applying, lost, { kind: "node-lost" });
  }
}

/**
 * With `on_lost: wait`, the attempt and job are unchanged. Only the node's own report ends them,
 * even if the job is being cancelled.
 */
function waitsForNode(applying: Applying, attempt: Attempt): boolean {
  const job = applying.state.jobs.get(attempt.jobId);
  assert(job !== undefined, "an attempt belongs to a job");
  return specOf(job.spec).onLost === "wait";
}
