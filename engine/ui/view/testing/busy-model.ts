import type { Job } from "../../../client/client.ts";
import { type Model, reduce } from "../model.ts";
import { NOW, sampleJob, sampleModel } from "./sample-model.ts";

/** Field values for a job in each state. */
const STATES: readonly Partial<Job>[] = [
  { state: "running" },
  { state: "pending", reason: "queued" },
  { state: "completed", exitCode: 0 },
  { state: "failed", reason: "exit-code", exitCode: 1 },
  { state: "running" },
];

/** The sample cluster plus a batch of `count` jobs, all submitted in one log entry. */
export function busyModel(count: number): Model {
  const model = sampleModel();
  const jobs = Array.from({ length: count }, (_, at) => batchJob(at));
  const rows = { removedJobs: [], removedNodes: [], nodes: [], events: [] };
  reduce(model, { kind: "delta", ...rows, jobs }, NOW);
  return model;
}

/** IDs are unordered, as in a real batch. */
function batchJob(at: number): Job {
  const stands = STATES[at % STATES.length] ?? {};
  const id = `01k${((at * 7_919) % 100_003).toString(32).padStart(5, "0")}aaaa`;
  const hasBegun = stands.state !== "pending";
  const { spec } = sampleJob(id);
  if (spec === undefined) throw new Error("the sample has a spec");
  return sampleJob(id, {
    reason: "",
    submittedIndex: 48_300,
    submittedOrder: 48_300 * 1_024 + at,
    ...stands,
    startedAt: hasBegun ? NOW - 1_000 * (at + 90) : 0,
    finishedAt: stands.exitCode === undefined ? 0 : NOW - 1_000 * (at % 90),
    nodeId: hasBegun ? `n${(at % 3) + 1}` : "",
    spec: {
      ...spec,
      name: `train-${String(at + 1).padStart(3, "0")}`,
      command: ["python3", "train.py", "--shard", String(at + 1)],
      labels: { batch: "nightly", shard: String(at + 1) },
      cpuMillis: at % 10 === 6 ? 16_000 : 500 * ((at % 4) + 1),
    },
  });
}
