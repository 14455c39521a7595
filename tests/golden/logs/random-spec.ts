import type { JobId } from "../../../engine/model/ids.ts";
import { type JobSpec, ON_LOST, OVERLAPS, WHENS } from "../../../engine/model/job-spec.ts";
import { specWith } from "../../../engine/state/testing/test-cluster.ts";
import type { SimRandom } from "../../sim/world/sim-random.ts";

export const SECRET_NAMES = ["db", "api", "signing"];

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
    ...sometimes(0.15, { upload: random.pick(["a", "b"]).repeat(64) }),
    ...sometimes(0.2, { artifacts: ["*.txt"] }),
    ...sometimes(0.05, { interactive: true }),
  });
  if (level < 3) return spec;
  const after = others.slice(-6).filter(() => random.chance(0.3));
  const count = 2 + random.below(4);
  return {
    ...spec,
    ...sometimes(0.25, { after: after.map((job) => ({ job, when: random.pick(WHENS) })) }),
    ...sometimes(0.12, { array: { count, maxParallel: random.below(3), items: [], only: [] } }),
    ...sometimes(0.2, {
      concurrency: { key: random.pick(["a", "b"]), overlap: random.pick(OVERLAPS) },
    }),
    ...sometimes(0.15, { notify: [{ to: "command", when: random.pick(WHENS), secret: "" }] }),
    ...sometimes(0.1, { result: "result.json" }),
  };
}
