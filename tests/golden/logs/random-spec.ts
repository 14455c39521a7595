import { PIPELINES_LEVEL, STORE_LEVEL, V1_LEVEL } from "../../../engine/model/feature-level.ts";
import type { JobId } from "../../../engine/model/ids.ts";
import {
  type ArraySpec,
  type JobSpec,
  ON_LOST,
  OVERLAPS,
  STDOUT_RESULT,
  WHENS,
} from "../../../engine/model/job-spec.ts";
import { specWith } from "../../../engine/state/testing/test-cluster.ts";
import type { SimRandom } from "../../sim/world/sim-random.ts";

export const SECRET_NAMES = ["db", "api", "signing"];
export const RESOURCE_NAMES = ["license", "scratch"];
/** Specs name only the first two, so the others can expire. */
export const UPLOAD_HASHES = ["a", "b", "c", "d"].map((digit) => digit.repeat(64));

const MIB = 1024 ** 2;
const UNLISTED: ArraySpec = { count: 0, maxParallel: 0, items: [], only: [] };

export const pickOrOmit = <T>(random: SimRandom, values: readonly T[]): T | undefined =>
  random.chance(0.3) ? undefined : random.pick(values);

/** A spec that varies every field that `apply` reads at this feature level. */
export function randomSpec(random: SimRandom, level: number, others: readonly JobId[]): JobSpec {
  const sometimes = (chance: number, change: Partial<JobSpec>) =>
    random.chance(chance) ? change : {};
  const spec = specWith({
    name: random.pick(["build", "Grüße", "report"]),
    priority: random.pick([0, 50, 50, 100]),
    onLost: random.pick(ON_LOST),
    once: random.chance(0.2),
    labels: random.chance(0.3) ? { project: random.pick(["etl", "web"]) } : {},
    retries: {
      count: random.pick([0, 0, 1, 3]),
      backoffMillis: random.pick([0, 500, 5_000, 600_000]),
      maxBackoffMillis: random.pick([1_000, 300_000]),
      onExit: random.pick([[], [], [1], [124]]),
      notOnExit: random.pick([[], [], [2], [124, 137]]),
    },
    ...sometimes(0.15, { secrets: [{ name: random.pick(SECRET_NAMES), variable: "" }] }),
    ...sometimes(0.15, { upload: random.pick(UPLOAD_HASHES.slice(0, 2)) }),
    ...sometimes(0.2, { artifacts: ["*.txt"] }),
    ...sometimes(0.05, { interactive: true }),
  });
  if (level < 3) return spec;
  const after = others.slice(-6).filter(() => random.chance(0.3));
  const count = 2 + random.below(4);
  const related = {
    ...spec,
    ...sometimes(0.25, { after: after.map((job) => ({ job, when: random.pick(WHENS) })) }),
    ...sometimes(0.12, { array: { count, maxParallel: random.below(3), items: [], only: [] } }),
    ...sometimes(0.2, {
      concurrency: { key: random.pick(["a", "b"]), overlap: random.pick(OVERLAPS) },
    }),
    ...sometimes(0.15, { notify: [{ to: "command", when: random.pick(WHENS), secret: "" }] }),
    ...sometimes(0.1, { result: "result.json" }),
    ...sometimes(0.05, { gpus: random.pick(["1", "2", "all"]) }),
  };
  if (level < PIPELINES_LEVEL) return related;
  const piped = withPipelineFields(random, related);
  if (level < STORE_LEVEL) return piped;
  const stored = withStoreFields(random, piped);
  return level < V1_LEVEL ? stored : withV1Fields(random, stored);
}

function withPipelineFields(random: SimRandom, spec: JobSpec): JobSpec {
  const itemsFrom = spec.after[0]?.job;
  const notify = { to: "https://chat.example/hook", when: random.pick(WHENS), secret: "" };
  return {
    ...spec,
    allowFailure: random.chance(0.1),
    ...(random.chance(0.1) && { pendingTimeoutMillis: random.pick([1_000, 60_000]) }),
    ...(random.chance(0.1) && { notify: [{ ...notify, format: "slack", stderr: 5 }] }),
    ...(itemsFrom !== undefined && random.chance(0.3) && { array: { ...UNLISTED, itemsFrom } }),
  };
}

function withStoreFields(random: SimRandom, spec: JobSpec): JobSpec {
  const maxParallel = random.below(3);
  const array = random.pick<ArraySpec>([
    { ...UNLISTED, allNodes: true },
    { ...UNLISTED, count: 5, maxParallel, maxFailures: 1 },
    { ...UNLISTED, count: 6, maxParallel, itemsHash: "b".repeat(64), placeholders: true },
  ]);
  const growing = { ...spec.resources, memoryBytes: 64 * MIB, memoryMaxBytes: 200 * MIB };
  return {
    ...spec,
    ...(random.chance(0.08) && { array }),
    ...(random.chance(0.2) && { resources: growing }),
    ...(random.chance(0.1) && { reserve: [`${random.pick(RESOURCE_NAMES)}=${1 + maxParallel}`] }),
  };
}

function withV1Fields(random: SimRandom, spec: JobSpec): JobSpec {
  const pairs = { ...UNLISTED, count: 2, items: ["a 1", "b 2"], placeholders: true };
  const layout = random.pick([{ columns: 2 }, { batch: 2 }]);
  const after = spec.after.map((one) =>
    random.chance(0.3) ? { ...one, when: "not_failed" as const } : one,
  );
  return {
    ...spec,
    after,
    ...(random.chance(0.1) && { approve: "Deploy?" }),
    ...(random.chance(0.1) && { description: "Builds the report" }),
    ...(random.chance(0.1) && { lostAfterMillis: random.pick([60_000, 3_600_000]) }),
    ...(random.chance(0.05) && { onLost: "wait" }),
    ...(random.chance(0.05) && { explicit: ["timeout"] }),
    ...(random.chance(0.05) && { result: STDOUT_RESULT, resultFormat: "lines" }),
    ...(random.chance(0.03) && { array: { ...pairs, ...layout } }),
  };
}
