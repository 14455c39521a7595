import { specOf } from "../../../../engine/state/jobs/spec-of.ts";
import { type Checker, must } from "../../checker.ts";
import { SIM_ITEMS } from "../../node/sim-results.ts";

const NAME = "elements get their item";

/** An element has the item of its index in the blob, or runs on the node of its index. */
export const elementsGetTheirItem = (): Checker => ({
  name: NAME,
  onJobState: (jobId, _state, job) => {
    if (!job?.links?.array) return;
    const { array } = specOf(job.spec);
    const { index } = job.links;
    if (array?.itemsHash !== undefined) {
      must(job.item === SIM_ITEMS[index], NAME, () => `${jobId} has ${job.item} at ${index}`);
    }
    const nodeId = job.run?.nodeId ?? null;
    if (array?.allNodes && nodeId !== null) {
      must(nodeId === array.items[index], NAME, () => `${jobId} has moved to ${nodeId}`);
    }
  },
});
