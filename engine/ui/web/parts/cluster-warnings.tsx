import type { ReactNode } from "react";
import type { Losses } from "../../../model/node/losses.ts";
import { withoutHints } from "../../../model/node/node-warnings.ts";
import { withoutPersonal } from "../../../model/node/personal-node.ts";
import { lossWarnings, warningLine } from "../../view/loss-text.ts";
import type { Model } from "../../view/model.ts";
import { nodeNotes } from "../../view/node-notes.ts";
import { quorumOf } from "../../view/peer-rows.ts";

type WarningsProps = {
  readonly model: Model;
  readonly losses: Losses | null;
  readonly now: number;
  /** Follows the last warning. */
  readonly children?: ReactNode;
};

/** Warnings at the top of the page. Renders nothing when the cluster is healthy. */
export function ClusterWarnings({ model, losses, now, children }: WarningsProps) {
  const { status } = model;
  if (status === null) return null;
  const quorum = quorumOf(status, model.nodes.values());
  const found = [
    ...(status.leaderId === "" ? ["The cluster has no leader. Jobs cannot be submitted."] : []),
    ...(quorum.isAtRisk ? [quorum.text] : []),
    ...nodeNotes(withoutPersonal(model.nodes.values()), now),
    ...(losses === null ? [] : lossWarnings(losses).map(warningLine)),
    ...withoutHints(status.warnings).map((warning) => `${status.nodeId}: ${warning}`),
  ];
  if (found.length === 0) return null;
  return (
    <ul className="attention" aria-label="Needs attention">
      {found.map((sentence) => (
        <li key={sentence}>
          {sentence} {sentence === found.at(-1) && children}
        </li>
      ))}
    </ul>
  );
}
