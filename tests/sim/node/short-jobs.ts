import { mintJobId } from "../../../engine/model/ids.ts";
import { SPEC_DEFAULTS } from "../../../engine/model/job-fields/spec-defaults.ts";
import type { JobSpec } from "../../../engine/model/job-spec.ts";
import { encodeSpec } from "../../../engine/state/jobs/spec-codec.ts";
import { PROJECT_QUOTA } from "../checkers/jobs/tasks-keep-limits.ts";
import type { SimRandom } from "../world/sim-random.ts";
import type { Submission } from "./related-jobs.ts";
import { SHORT, scriptCommand } from "./sim-task.ts";

/** Enough short jobs to fill the nodes or reach a limit, so that some are assigned ahead. */
export const shortJobs = (random: SimRandom): Submission =>
  submissionOf(random, random.pick([arrays, arrays, separateJobs])(random));

/** One array that runs long enough for its queues to become deep. */
export function longArray(random: SimRandom): Submission {
  const array = { count: 60, maxParallel: random.pick([0, 2, 3, 4]), items: [], only: [] };
  return submissionOf(random, [{ ...shortSpec(random), priority: random.pick([40, 50]), array }]);
}

function submissionOf(random: SimRandom, specs: readonly JobSpec[]): Submission {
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

/** What queued attempts must yield to: a job, one that needs a whole node, or an array. */
export function urgentJob(random: SimRandom): Submission {
  const array = random.pick([null, { count: 8, maxParallel: 0, items: [], only: [] }]);
  const resources = { ...SPEC_DEFAULTS.resources, cpuMillis: random.pick([2_000, 2_000, 4_000]) };
  const jobId = mintJobId((n) => random.below(n));
  const jobs = [
    { jobId, spec: encodeSpec({ ...shortSpec(random), resources, array, priority: 100 }) },
  ];
  return { body: { kind: "submit-jobs", jobs }, jobIds: [jobId] };
}

/** Two arrays that differ in their limit, and perhaps in their priority. */
const arrays = (random: SimRandom): readonly JobSpec[] =>
  [random.pick([0, 1, 2]), random.pick([0, 0, 3])].map((maxParallel) => ({
    ...shortSpec(random),
    priority: random.pick([50, 50, 90]),
    once: random.chance(0.1),
    array: { count: maxParallel === 0 ? 24 : 12, maxParallel, items: [], only: [] },
  }));

/** A few are larger, longer or more urgent than the others, fail, or may not be assigned ahead. */
const separateJobs = (random: SimRandom): readonly JobSpec[] =>
  Array.from({ length: 35 }, (_, index) => {
    const spec = shortSpec(random);
    if (random.chance(0.8)) return spec;
    return random.pick<JobSpec>([
      { ...spec, once: true },
      { ...spec, onLost: random.pick(["fail", "wait"]) },
      { ...spec, concurrency: { key: `key-${index}`, overlap: "queue" } },
      { ...spec, reserve: ["licence"] },
      { ...spec, resources: { ...spec.resources, cpuMillis: 4_000 } },
      { ...spec, command: script(600, 0) },
      { ...spec, priority: 90 },
      { ...spec, command: script(5, 1), retries: { ...spec.retries, count: 1, backoffMillis: 50 } },
    ]);
  });

const shortSpec = (random: SimRandom): JobSpec => ({
  ...SPEC_DEFAULTS,
  name: SHORT,
  image: "",
  env: {},
  labels: {},
  driver: "plain",
  isOnLostExplicit: true,
  command: script(random.pick([10, 20, 40]), 0),
  resources: { ...SPEC_DEFAULTS.resources, cpuMillis: 2_000 },
  killGraceMillis: 50,
});

const script = (runMillis: number, exitCode: number): JobSpec["command"] =>
  scriptCommand({ runMillis, exitCode, exitsOnTerm: true });
