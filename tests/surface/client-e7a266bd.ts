import type { Submission } from "../../engine/client/client.ts";
import { type ConnectOptions, connect } from "../../engine/client/grpc-client.ts";
import type { JobId } from "../../engine/lib/ids.ts";
import type { Result } from "../../engine/lib/result.ts";
import * as rest from "../../engine/rest-client/index.js";

/** A program written against the clients of commit e7a266bd. Never edit it to make it pass. */

/** Every field of that release. No node has the required label, so the jobs stay pending. */
const spec = {
  name: "released-third",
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
  entrypoint: [],
  workdir: "",
  user: "",
  network: "none",
  tmpBytes: 0,
  shmBytes: 1 << 20,
  pull: "missing",
  stdin: "",
  interactive: false,
  held: false,
  files: [],
  upload: "",
  volumes: [],
  secrets: [],
  artifacts: [],
  devices: [],
  gpus: "",
  reserve: [],
  result: "",
  notify: [],
  require: ["disk=none"],
  prefer: [],
  placement: "",
  here: "",
  machine: "",
  umask: "",
  givenLimits: [],
  explicit: [],
  submittedMemoryBytes: 0,
  after: [],
  array: null,
  concurrency: null,
  allowFailure: false,
  isFinally: false,
  flowTimeoutMillis: 0,
} as const satisfies Submission["spec"];

const id = (n: number): JobId => `20000000000${n}` as JobId;

export async function runFlows(options: ConnectOptions) {
  const client = connect(options);
  const jobs = [
    { name: "first", spec },
    { name: "second", spec: { ...spec, after: [{ job: "first", when: "success" }] } },
  ] as const;
  value(await client.submitFlow({ flowId: id(1), name: "pipeline", jobs }));
  const { steps } = value(await client.getFlow("pipeline"));
  value(await client.cancelJob(steps[0]?.job?.id ?? ""));
  value(await client.rerunFlow({ flow: id(1), newFlowId: id(2), onlyFailed: true }));
  const flows = value(await client.listFlows("pipeline")).flows.length;
  const array = { count: 1, maxParallel: 1, items: ["a"], only: [], maxFailures: 1 };
  value(await client.submitJob({ jobId: id(3), spec: { ...spec, array } }));
  value(await client.cancelJob(id(3)));
  const request = { jobId: id(3), next: 0, open: [], inOrder: true };
  value(await client.waitElements(request, AbortSignal.timeout(10_000)));
  const { shmBytes } = value(await client.getJob(id(3))).job?.spec ?? {};
  client.close();
  return { flows, shmBytes };
}

export async function useSchedules(options: ConnectOptions) {
  const client = connect(options);
  const name = "yearly";
  const schedule = {
    name,
    when: { kind: "cron", cron: "0 0 1 1 *" },
    timezone: "UTC",
    overlap: "allow",
    catchUpMax: 1,
    jitterMillis: 0,
    alert: { noSuccessForMillis: 0, runningForMillis: 3_600_000 },
    paused: null,
    jobs: [{ name, spec }],
  } as const;
  value(await client.putSchedule(schedule, false, { takeOver: false }));
  value(await client.runSchedule(name, id(4), {}));
  const range = { from: "2020-01-01", to: "2021-06-01", maxParallel: 1 };
  const plan = { name, backfillId: id(5), ...range, rerun: false, dryRun: false };
  value(await client.backfillSchedule(plan));
  value(await client.cancelBackfill(name));
  value(await client.getScheduleHistory(name, { limit: 10, before: 0 }));
  value(await client.listScheduleRuns({ name }));
  value(await client.pauseSchedule(name, true));
  const names = value(await client.listSchedules()).schedules.length;
  value(await client.removeSchedule(name));
  client.close();
  return { names };
}

/** Calls whose requests are written out field by field. */
export async function administer(options: ConnectOptions) {
  const client = connect(options);
  const changes = [{ node: "", amount: 2 }];
  value(await client.setResource({ name: "license", changes, replace: true, dryRun: false }));
  value(await client.listResources());
  value(await client.setQuota({ user: "carol", running: 1, jobs: 10, share: 2 }));
  const quotas = value(await client.listQuotas()).quotas.map(({ user }) => user);
  value(await client.setJobDefaults({ timeoutMillis: 120_000 }));
  const { timeoutMillis } = value(await client.getJobDefaults());
  value(await client.setJobDefaults({ timeoutMillis: 0 }));
  value(await client.listUsage({ since: 0, byLabel: false }));
  value(await client.getLiveUsage());
  value(await client.getHistory());
  value(await client.getTimeline());
  value(await client.getOverview());
  value(await client.listQueue(10));
  client.close();
  return { hasQuota: quotas.includes("carol"), timeoutMillis };
}

/** The client of `import { connect } from "nl"`. */
export async function useRest(options: ConnectOptions) {
  const admin = connect(options);
  const url = value(await admin.getStatus()).webAddress;
  const { token } = value(await admin.createToken({ user: "", role: "", lifetimeMillis: 60_000 }));
  admin.close();
  const client = rest.connect({ url, token, retryMillis: 1_000, requestTimeoutMillis: 10_000 });
  const job = { run: "true", require: ["disk=none"] };
  const jobId = await client.submit(job, { idempotencyKey: "released" });
  const isSame = jobId === (await client.submit(job, { idempotencyKey: "released" }));
  await client.cancel(jobId);
  const flowId = await client.submitFlow({ name: "rest", jobs: { only: job } });
  await client.cancelFlow(flowId);
  await client.waitFlow(flowId);
  const missing = await client
    .get(id(9))
    .catch((error) => error instanceof rest.NlError && error.code);
  return { isSame, state: (await client.wait(jobId)).state, missing };
}

function value<T>(result: Result<T, unknown>): T {
  if (!result.ok) throw new Error(JSON.stringify(result.error));
  return result.value;
}
