import { mintJobId } from "../../../engine/model/ids.ts";
import { SPEC_DEFAULTS } from "../../../engine/model/job-fields/spec-defaults.ts";
import type { JobSpec } from "../../../engine/model/job-spec.ts";
import { encodeSpec } from "../../../engine/state/jobs/spec-codec.ts";
import type { Submission } from "../node/related-jobs.ts";
import { FAILS_ON, NEVER_STARTS_ON, scriptCommand } from "../node/sim-task.ts";
import type { Workload } from "../node/workload.ts";
import type { SimRandom } from "../world/sim-random.ts";

const COUNT = 80;

export function startBrokenJobs(workload: Workload): void {
  workload.shortJobs(brokenJobs, 1_500);
  workload.shortJobs(brokenJobs);
}

/** Jobs with one retry that succeed on every node but one: an array, or separate jobs. */
function brokenJobs(random: SimRandom): Submission {
  const isArray = random.chance(0.6);
  const how = isArray && random.chance(0.7) ? FAILS_ON : NEVER_STARTS_ON;
  const spec: JobSpec = {
    ...SPEC_DEFAULTS,
    name: "unlucky",
    image: "",
    env: { [how]: random.pick(["n1", "n2", "n3"]) },
    labels: {},
    driver: "plain",
    isOnLostExplicit: true,
    command: scriptCommand({ runMillis: random.pick([20, 200]), exitCode: 0, exitsOnTerm: true }),
    resources: { ...SPEC_DEFAULTS.resources, cpuMillis: 2_000 },
    retries: { ...SPEC_DEFAULTS.retries, count: 1, backoffMillis: 20 },
    killGraceMillis: 50,
    array: isArray ? { count: COUNT, maxParallel: 0, items: [], only: [] } : null,
  };
  const jobs = Array.from({ length: isArray ? 1 : COUNT }, () => ({
    jobId: mintJobId((n) => random.below(n)),
    spec: encodeSpec(spec),
  }));
  return { body: { kind: "submit-jobs", jobs }, jobIds: jobs.map(({ jobId }) => jobId) };
}
