import type { CallResult, ScheduleChange, Submission } from "../../engine/client/client.ts";
import { type ConnectOptions, connect } from "../../engine/client/grpc-client.ts";
import type { JobId } from "../../engine/lib/ids.ts";

/** A program written against the client of version 1.5.0. Never edit it to make it pass. */

/** Every field of that release. No node has the required label, so the jobs stay pending. */
const spec = {
  name: "released-ninth",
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
  result: "result.json",
  notify: [{ to: "none", when: "failure", secret: "" }],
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
  carry: true,
  emptyOnExit: 99,
  isFinally: false,
  flowTimeoutMillis: 0,
  approve: "",
  description: "A job of a released program",
  lostAfterMillis: 600_000,
  isOnLostExplicit: false,
  resultFormat: "json",
  unsafePlaceholders: false,
  resumes: undefined,
} as const satisfies Submission["spec"];

const schedule = {
  name: "annual-ledger",
  when: { kind: "cron", cron: "0 0 1 1 *" },
  timezone: "UTC",
  overlap: "skip",
  catchUpMax: 1,
  jitterMillis: 0,
  doneBy: "07:00",
  doneFrom: "22:00",
  accept: "empty-retry,held-cursor",
  alert: { noSuccessForMillis: 0, runningForMillis: 0, alertFailing: true },
  paused: null,
  jobs: [{ name: "only", spec }],
} as const;

export async function undoPause(options: ConnectOptions) {
  const client = connect(options);
  const { name } = schedule;
  await value(client.putSchedule(schedule, false));
  await value(client.putSchedule({ ...schedule, paused: true }, false));
  const { schedule: paused } = await value(client.getSchedule(name));
  const { changes } = await value(client.getScheduleChanges(name));
  const change: ScheduleChange | undefined = changes?.items.at(-1);
  const definition = change?.before?.definition;
  if (change !== undefined && definition !== undefined) {
    const earlier = { ...definition, paused: false, restores: change.number };
    await value(client.restoreSchedule(earlier, false));
  }
  const { schedule: restored, owedRuns } = await value(client.getSchedule(name));
  await value(client.removeSchedule(name));
  client.close();
  return {
    changesPause: change?.changesPause,
    states: [paused?.state, restored?.state],
    doneFrom: restored?.definition?.doneFrom,
    accept: restored?.definition?.accept,
    owedRuns,
  };
}

export async function declareResumes(options: ConnectOptions) {
  const client = connect(options);
  const jobId = "800000000000" as JobId;
  const here = { here: "/srv", machine: "absent" } as const;
  const files = { artifacts: ["*.csv"], resumes: true, shmBytes: 0, carry: false };
  const { memoryWarning } = await value(
    client.submitJob({ jobId, spec: { ...spec, ...here, ...files } }),
  );
  const { job } = await value(client.getJob(jobId));
  await value(client.cancelJob(jobId));
  client.close();
  return {
    memoryWarning,
    resumes: job?.spec?.resumes,
    attempts: job?.attempts.map(({ files, limits }) => [files?.notWritten, limits?.memory]),
  };
}

async function value<T>(call: CallResult<T>): Promise<T> {
  const result = await call;
  if (!result.ok) throw new Error(JSON.stringify(result.error));
  return result.value;
}
