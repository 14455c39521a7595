import { mintJobId } from "../../../engine/model/ids.ts";
import { encodeSpec } from "../../../engine/state/jobs/spec-codec.ts";
import { specWith } from "../../../engine/state/testing/test-cluster.ts";
import type { SimRandom } from "../world/sim-random.ts";
import type { Submission } from "./related-jobs.ts";
import { scriptCommand } from "./sim-task.ts";

const GIB = 2 ** 30;

/** A job or an array with `memory_max`, whose need may exceed its maximum or every node's 8 GiB. */
export function growingJob(random: SimRandom): Submission {
  const jobId = mintJobId((n) => random.below(n));
  const script = {
    runMillis: random.pick([5, 50, 200]),
    exitCode: random.pick([0, 0, 1]),
    exitsOnTerm: true,
    needsBytes: random.pick([1, 2, 3, 9]) * GIB,
  };
  const base = specWith();
  const memoryMaxBytes = random.pick([3, 16]) * GIB;
  const isArray = script.needsBytes < 3 * GIB && random.chance(0.7);
  const spec = encodeSpec({
    ...base,
    driver: "plain",
    isOnLostExplicit: true,
    command: scriptCommand(script),
    resources: { ...base.resources, memoryBytes: 1.5 * GIB, memoryMaxBytes },
    retries: { ...base.retries, count: random.below(2), backoffMillis: 50, maxBackoffMillis: 50 },
    array: isArray ? { count: 3, maxParallel: 1 + random.below(2), items: [], only: [] } : null,
  });
  return { body: { kind: "submit-jobs", jobs: [{ jobId, spec }] }, jobIds: [jobId] };
}
