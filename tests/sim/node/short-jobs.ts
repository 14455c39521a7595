import { mintJobId } from "../../../engine/model/ids.ts";
import { SPEC_DEFAULTS } from "../../../engine/model/job-fields/spec-defaults.ts";
import type { JobSpec } from "../../../engine/model/job-spec.ts";
import { encodeSpec } from "../../../engine/state/jobs/spec-codec.ts";
import { PROJECT_QUOTA } from "../checkers/jobs/tasks-keep-limits.ts";
import type { SimRandom } from "../world/sim-random.ts";
import type { Submission } from "./related-jobs.ts";
import { scriptCommand } from "./sim-task.ts";

/** Enough short jobs to fill the nodes or reach a limit, so that some are assigned ahead. */
export function shortJobs(random: SimRandom): Submission {
  const specs = random.pick([arrays, arrays, separateJobs])(random);
  const isLimited = random.chance(0.25);
  const { project, running } = PROJECT_QUOTA;
  const jobs = specs.map((spec) => ({
    jobId: mintJobId((n) => random.below(n)),
    spec: encodeSpec(isLimited ? { ...spec, labels: { project } } : spec),
  }));
  const submission = {
    body: { kind: "submit-jobs", jobs },
    jobIds: jobs.map(({ jobId }) => jobId),
  } as const;
  const user = `project=${project}`;
  const first = { kind: "set-quota", user, running, jobs: 0, share: 0 } as const;
  return isLimited ? { ...submission, first } : submission;
}

/** Two arrays that differ in their limit, and perhaps in their priority. */
const arrays = (random: SimRandom): readonly JobSpec[] =>
  [random.pick([1, 2]), random.pick([0, 3])].map((maxParallel) => ({
    ...shortSpec(random),
    priority: random.pick([50, 50, 90]),
    once: random.chance(0.1),
    array: { count: 15, maxParallel, items: [], only: [] },
  }));

/** A few are larger, longer or more urgent than the others, or fail and are retried. */
const separateJobs = (random: SimRandom): readonly JobSpec[] =>
  Array.from({ length: 35 }, () => {
    const spec = shortSpec(random);
    if (random.chance(0.85)) return spec;
    return random.pick<JobSpec>([
      { ...spec, resources: { ...spec.resources, cpuMillis: 4_000 } },
      { ...spec, command: script(600, 0) },
      { ...spec, priority: 90 },
      { ...spec, command: script(5, 1), retries: { ...spec.retries, count: 1, backoffMillis: 50 } },
    ]);
  });

const shortSpec = (random: SimRandom): JobSpec => ({
  ...SPEC_DEFAULTS,
  name: "short",
  image: "",
  env: {},
  labels: {},
  driver: "plain",
  command: script(random.pick([5, 10, 20]), 0),
  resources: { ...SPEC_DEFAULTS.resources, cpuMillis: 2_000 },
  killGraceMillis: 50,
});

const script = (runMillis: number, exitCode: number): JobSpec["command"] =>
  scriptCommand({ runMillis, exitCode, obeysTerm: true });
