import { V1_LEVEL } from "../../model/feature-level.ts";
import type { Index, NodeId } from "../../model/ids.ts";
import type { Exemption } from "../../model/node/exemption-watch.ts";
import { canStopEachOther } from "../../model/node/machine-id.ts";
import type { Applying } from "../applying.ts";
import type { ClusterView } from "../cluster-state.ts";
import type { Fact } from "../fact.ts";
import type { LogCommand } from "../log-command.ts";
import { list, number, word } from "../store/record-fields.ts";
import { recordKind } from "../store/record-kind.ts";

/** The exemption from the lease of a cluster that is on one machine (ADR-0058). */
type LeaseExemption = {
  readonly id: string;
  /** The nodes that were on that machine. */
  readonly local: readonly NodeId[];
  /** Those whose task hosts may not enforce the lease. */
  readonly exempt: readonly NodeId[];
  /** The entry that revoked it; 0 = it holds. */
  readonly revokedIndex: number;
};

/** The id of the only record. */
const CLUSTER = "cluster";

export const LEASE_EXEMPTION = recordKind<LeaseExemption>({
  name: "lease-exemption",
  number: 96,
  level: V1_LEVEL,
  deletion: "by-command",
  isRestored: false,
  fields: { id: word(), local: list(word()), exempt: list(word()), revokedIndex: number() },
});

type EndExemption = {
  readonly kind: "end-exemption";
  readonly nodeId: NodeId;
  /** The node's task hosts enforce a lease that was granted at this index. */
  readonly index: Index;
};

export const END_EXEMPTION: LogCommand<EndExemption, "endExemption"> = {
  kind: "end-exemption",
  wireCase: "endExemption",
  level: V1_LEVEL,
  describe: ({ nodeId }) => `end the lease exemption of ${nodeId}`,
  apply: (applying, { nodeId, index }) => {
    if (!confirmsEnd(applying.state, nodeId, index)) return applying.done(true);
    revoke(applying, (id) => id === nodeId);
    return applying.done();
  },
};

/** Whether the node's tasks may outlive its lease, so that its silence proves nothing. */
export const mayBeExempt = (view: ClusterView, nodeId: NodeId): boolean =>
  current(view)?.exempt.includes(nodeId) ?? false;

/** What the leader sends to a node with its lease. */
export const exemptionFor = (view: ClusterView, nodeId: NodeId): Exemption => ({
  isExempt: current(view)?.revokedIndex === 0 && mayBeExempt(view, nodeId),
  index: view.appliedIndex,
});

/** Whether a node that enforces the lease of `index` has thereby given up its exemption. */
export function confirmsEnd(view: ClusterView, nodeId: NodeId, index: number): boolean {
  const revokedIndex = current(view)?.revokedIndex ?? 0;
  return revokedIndex > 0 && index >= revokedIndex && mayBeExempt(view, nodeId);
}

/** Whether a node gets no jobs and no vote yet, because it could not stop the exempt tasks. */
export const awaitsExemptionEnd = (view: ClusterView, nodeId: NodeId): boolean =>
  current(view)?.local.includes(nodeId) === false;

export const changesExemption = (fact: Fact): boolean =>
  fact.kind === "record-changed" && fact.recordKind === LEASE_EXEMPTION.name;

/** Grants or revokes the exemption. Call it after every change of the nodes or their liveness. */
export function reviewExemption(applying: Applying): void {
  const { state } = applying;
  if (state.featureLevel < V1_LEVEL) return;
  const nodes = [...state.nodes.values()].filter(({ registered }) => registered);
  const [first] = nodes;
  const isOneMachine = first !== undefined && nodes.every((node) => canStopEachOther(first, node));
  const before = current(state);
  const isHeld = before?.revokedIndex === 0;
  // A node that joins under the exemption has neither jobs nor a vote until it registers.
  if (isOneMachine && (isHeld || nodes.length === state.nodes.size)) {
    const local = nodes.map(({ id }) => id).sort();
    if (isHeld && local.join() === before.local.join()) return;
    applying.put(LEASE_EXEMPTION, { id: CLUSTER, local, exempt: local, revokedIndex: 0 });
    return;
  }
  // A lost node starts no task before it has a new lease, which ends its exemption.
  revoke(
    applying,
    (id) => state.nodes.get(id)?.liveness !== "alive" && state.liveAttempts(id).length === 0,
  );
}

const current = (view: ClusterView): LeaseExemption | undefined =>
  view.records(LEASE_EXEMPTION).get(CLUSTER);

function revoke(applying: Applying, hasEnded: (nodeId: NodeId) => boolean): void {
  const before = current(applying.state);
  if (before === undefined) return;
  const exempt = before.exempt.filter((id) => !hasEnded(id));
  const revokedIndex = before.revokedIndex || applying.index;
  if (exempt.length === 0) applying.remove(LEASE_EXEMPTION, CLUSTER);
  else applying.put(LEASE_EXEMPTION, { ...before, exempt, revokedIndex });
}
