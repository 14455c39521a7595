import { assert } from "../../../engine/lib/assert.ts";
import { type BlobId, blobHash } from "../../../engine/model/blobs/blob-id.ts";
import { type JobId, mintJobId } from "../../../engine/model/ids.ts";
import type { Dependency, JobSpec } from "../../../engine/model/job-spec.ts";
import { bindFlow } from "../../../engine/state/flows/bind-flow.ts";
import { specWith } from "../../../engine/state/testing/test-cluster.ts";
import { INPUT_WAIT_MILLIS, type Submission } from "../node/related-jobs.ts";
import { FAILURE_CHANCE, OUTPUT_BYTES, scriptCommand } from "../node/sim-task.ts";
import type { SimRandom } from "../world/sim-random.ts";
import { EXPECTS_UPLOAD, FILES_BYTES } from "./task-data.ts";

/** The sizes from which a user's jobs draw, and the directory that they upload. */
export type DataMix = {
  readonly filesBytes: readonly number[];
  readonly outputBytes: readonly number[];
  readonly upload: BlobId | null;
};

export const MIXED_SIZES: Omit<DataMix, "upload"> = {
  // The largest exceeds the limit for copies, so losing its node makes the step run again.
  filesBytes: [1_000, 1_000, 50_000, 10_000_000],
  // The largest is reduced to an excerpt when it is trimmed.
  outputBytes: [0, 100, 300_000],
};

/** A flow that passes files on. The `pause` step leaves time for faults before the last reader. */
export function dataFlow(random: SimRandom, mix: DataMix): Submission {
  const flowId = mintJobId((n) => random.below(n));
  const elements = random.chance(0.3) ? arrayWith(2) : {};
  const make = { ...dataSpec(random, mix), name: "make", ...elements };
  const command = runsFor(random.pick([5, 1_000, 3_000]));
  const artifacts = random.pick([[], ["out"]]);
  const pause = { ...dataSpec(random, mix), name: "pause", command, artifacts };
  const use = { ...dataSpec(random, mix), name: "use", artifacts: [] };
  return flowWith(flowId, [
    make,
    { ...pause, after: [onSuccess(make)] },
    { ...use, after: [onSuccess(make), onSuccess(pause)] },
  ]);
}

/** A flow whose steps may fail, with results, an alarm and a `finally` step. */
export function unreliableFlow(random: SimRandom, mix: DataMix): Submission {
  const step = (name: string, failureChance: number, change: Partial<JobSpec>): JobSpec => {
    const spec = dataSpec(random, mix);
    const env = { ...spec.env, [FAILURE_CHANCE]: String(failureChance) };
    return { ...spec, name, env, result: random.pick(["", "result.json"]), ...change };
  };
  const make = step("make", 0.2, random.chance(0.5) ? arrayWith(3) : {});
  const command = runsFor(random.pick([5, 300, 1_500]));
  const pause = step("pause", 0.1, { command, after: [onSuccess(make)] });
  const last = { artifacts: [], result: "" };
  const optional = [
    step("alarm", 0, { ...last, after: [{ job: make.name, when: "failure" }] }),
    step("report", 0, { ...last, after: [{ job: pause.name, when: "any" }], isFinally: true }),
  ];
  return flowWith(
    mintJobId((n) => random.below(n)),
    [
      make,
      pause,
      step("use", 0.4, { ...last, after: [onSuccess(make), onSuccess(pause)] }),
      ...optional.filter(() => random.chance(0.4)),
    ],
  );
}

/** A short job that leaves files and output. */
export function dataSpec(random: SimRandom, { filesBytes, outputBytes, upload }: DataMix): JobSpec {
  const env = {
    [OUTPUT_BYTES]: String(random.pick(outputBytes)),
    [FILES_BYTES]: String(random.pick(filesBytes)),
    [EXPECTS_UPLOAD]: upload ?? "",
  };
  return specWith({
    name: "single",
    driver: "plain",
    isOnLostExplicit: true,
    command: runsFor(random.pick([5, 50])),
    env,
    artifacts: ["out"],
    upload: upload === null ? "" : blobHash(upload),
    onLost: random.pick(["rerun", "rerun", "rerun", "fail"]),
    startTimeoutMillis: INPUT_WAIT_MILLIS,
    killGraceMillis: 50,
  });
}

function flowWith(flowId: JobId, steps: readonly JobSpec[]): Submission {
  const jobs = steps.map((spec) => ({ name: spec.name, spec }));
  const bound = bindFlow({ flowId, name: "data", jobs });
  assert(bound.ok, "each step depends on earlier ones only");
  return {
    body: { kind: "submit-flow", flow: bound.value, mayUseAll: false },
    jobIds: bound.value.jobs.map(({ jobId }) => jobId),
  };
}

const onSuccess = ({ name }: JobSpec): Dependency => ({ job: name, when: "success" });

const arrayWith = (count: number): Pick<JobSpec, "array"> => ({
  array: { count, maxParallel: 0, items: [], only: [] },
});

const runsFor = (runMillis: number): JobSpec["command"] =>
  scriptCommand({ runMillis, exitCode: 0, exitsOnTerm: true });
