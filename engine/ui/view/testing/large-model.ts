import type { Node } from "../../../client/client.ts";
import type { Model } from "../model.ts";
import { sampleModel, sampleNode } from "./sample-model.ts";

const PROBLEMS: Readonly<Record<number, Partial<Node>>> = {
  9: { liveness: "lost", running: 0 },
  41: { eligibility: "draining" },
  77: { lowDisk: true },
  120: { liveness: "lost", running: 0 },
  150: { liveness: "lost", eligibility: "drained", running: 0 },
};

/** Three servers and 197 workers, a few of which have problems. */
export function largeModel(): Model {
  const model = sampleModel();
  for (let at = 197; at > 0; at -= 1) {
    const id = `gpu-worker-${at}`;
    const own = { peerId: 0, roles: ["worker"], rpcAddress: `10.0.1.${at}:7171`, running: at % 5 };
    model.nodes.set(id, sampleNode(id, { ...own, ...PROBLEMS[at] }));
  }
  return model;
}
