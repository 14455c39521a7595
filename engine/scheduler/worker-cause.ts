import { hostNameOf } from "../model/node/node-labels.ts";
import type { NodeRecord } from "../state/cluster-state.ts";

export type Cause = { readonly words: string; readonly remedy: string };

/** Why a job waits for a personal worker that otherwise suits it. */
export function workerCause(node: NodeRecord, problem: "offline" | "outdated"): Cause {
  const host = hostNameOf(node) || "its machine";
  const subject = `waits for ${node.id}, the personal worker of ${userName(node.owner ?? "")}`;
  return problem === "offline"
    ? { words: `${subject}, which is offline`, remedy: `on ${host}, run nl worker up` }
    : {
        words: `${subject}, which is too old for this job`,
        remedy: `on ${host}, upgrade nl and run nl worker up`,
      };
}

export const userName = (principal: string): string => principal.replace(/^user\//, "");
