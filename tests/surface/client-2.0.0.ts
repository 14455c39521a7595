import type { CallResult, Submission } from "../../engine/client/client.ts";
import { type ConnectOptions, connect } from "../../engine/client/grpc-client.ts";

/** A program written against the client of version 2.0.0. Never edit it to make it pass. */

/** The required fields, and those that are new in that release. The job is held, so it never runs. */
const spec = {
  name: "released-eleventh",
  command: ["true"],
  image: "",
  driver: "auto",
  env: {},
  labels: {},
  resources: { cpuMillis: 100, memoryBytes: 32 << 20, memoryMaxBytes: 64 << 20, pids: 32 },
  timeoutMillis: 60_000,
  startTimeoutMillis: 60_000,
  pendingTimeoutMillis: 3_600_000,
  killGraceMillis: 1_000,
  retries: { count: 0, backoffMillis: 500, maxBackoffMillis: 5_000, onExit: [], notOnExit: [] },
  onLost: "rerun",
  once: false,
  priority: 50,
  outputKeepBytes: 65_536,
  held: true,
  artifacts: ["report"],
  lacksInput: false,
  mayLackArtifacts: true,
  callerEnv: undefined,
  skipUnsuited: false,
  multilineCursor: false,
  mergesInputs: false,
} as const satisfies Submission["spec"];

export async function cancelByName(options: ConnectOptions, jobId: Submission["jobId"]) {
  const client = connect(options);
  await value(client.submitJob({ jobId, spec }));
  const { targets } = await value(client.selectJobs({ words: [spec.name] }));
  for (const id of targets.flatMap((one) => one.unfinishedIds)) await value(client.cancelJob(id));
  const job = await value(client.waitJob(jobId, AbortSignal.timeout(60_000)));
  client.close();
  return {
    targets: targets.map(({ kind, id, isByName }) => ({ kind, id, isByName })),
    state: job.state,
    mayLackArtifacts: job.spec?.mayLackArtifacts,
  };
}

async function value<T>(call: CallResult<T>): Promise<T> {
  const result = await call;
  if (!result.ok) throw new Error(JSON.stringify(result.error));
  return result.value;
}
