import { assert } from "../../../engine/lib/assert.ts";
import { type BlobId, hashOf } from "../../../engine/model/blobs/blob-id.ts";
import { mintJobId } from "../../../engine/model/ids.ts";
import type { JobSpec } from "../../../engine/model/job-spec.ts";
import { bindFlow } from "../../../engine/state/flows/bind-flow.ts";
import { specWith } from "../../../engine/state/testing/test-cluster.ts";
import { INPUT_WAIT_MILLIS, type Submission } from "../node/related-jobs.ts";
import { OUTPUT_BYTES, scriptCommand } from "../node/sim-task.ts";
import type { SimRandom } from "../world/sim-random.ts";
import { EXPECTS, EXPECTS_UPLOAD, FILES_BYTES, FILES_TAG, writtenBy } from "./task-data.ts";

/** The largest exceeds the limit for copies, so losing its node makes the step run again. */
const FILE_SIZES = [1_000, 1_000, 50_000, 10_000_000];
/** The largest is reduced to an excerpt when it is trimmed. */
const OUTPUT_SIZES = [0, 100, 300_000];
const ELEMENTS = ["0", "1"];

type Step = { readonly name: string; readonly spec: JobSpec };

/** A flow that passes files on. The `pause` step leaves time for faults before the last reader. */
export function dataFlow(random: SimRandom, upload: BlobId | null): Submission {
  const flowId = mintJobId((n) => random.below(n));
  const step = (name: string, after: readonly Step[], change: Partial<JobSpec> = {}): Step => {
    const env = {
      [OUTPUT_BYTES]: String(random.pick(OUTPUT_SIZES)),
      [FILES_BYTES]: String(random.pick(FILE_SIZES)),
      [FILES_TAG]: `${flowId} ${name}`,
      [EXPECTS]: after.flatMap(promisedBy).join(),
      [EXPECTS_UPLOAD]: upload ?? "",
    };
    const spec = specWith({
      name,
      driver: "plain",
      command: scriptCommand({ runMillis: random.pick([5, 50]), exitCode: 0, obeysTerm: true }),
      env,
      artifacts: ["out"],
      upload: upload === null ? "" : hashOf(upload),
      after: after.map((before) => ({ job: before.name, when: "success" })),
      onLost: random.pick(["rerun", "rerun", "rerun", "fail"]),
      startTimeoutMillis: INPUT_WAIT_MILLIS,
      killGraceMillis: 50,
      ...change,
    });
    return { name, spec };
  };
  const array = { count: ELEMENTS.length, maxParallel: 0, items: [], only: [] };
  const make = step("make", [], random.chance(0.3) ? { array } : {});
  const runMillis = random.pick([5, 1_000, 3_000]);
  const command = scriptCommand({ runMillis, exitCode: 0, obeysTerm: true });
  const pause = step("pause", [make], { command, artifacts: random.pick([[], ["out"]]) });
  const jobs = [make, pause, step("use", [make, pause], { artifacts: [] })];
  const bound = bindFlow({ flowId, name: "data", jobs });
  assert(bound.ok, "each step depends on earlier ones only");
  return {
    body: { kind: "submit-flow", flow: bound.value, mayUseAll: false },
    jobIds: bound.value.jobs.map(({ jobId }) => jobId),
  };
}

function promisedBy({ name, spec: { artifacts, array, env } }: Step): readonly string[] {
  const tag = env[FILES_TAG] ?? "";
  if (artifacts.length === 0) return [];
  if (array === null) return [`${name}=${writtenBy(tag)}`];
  return ELEMENTS.map((index) => `${name}/${index}=${writtenBy(tag, index)}`);
}
