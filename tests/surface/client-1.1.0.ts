import type { CallResult, Submission } from "../../engine/client/client.ts";
import { type ConnectOptions, connect } from "../../engine/client/grpc-client.ts";
import type { JobId } from "../../engine/lib/ids.ts";

/** A program written against the client of version 1.1.0. Never edit it to make it pass. */

/** Every field of that release. No node has the required label, so the jobs stay pending. */
const spec = {
  name: "released-fifth",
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
  approve: "",
  description: "A job of a released program",
  lostAfterMillis: 600_000,
  isOnLostExplicit: false,
  resultFormat: "json",
  unsafePlaceholders: false,
} as const satisfies Submission["spec"];

export async function pauseAndResume(options: ConnectOptions) {
  const client = connect(options);
  await value(client.pauseCluster("Patching"));
  const { pause } = await value(client.getStatus());
  await value(client.resumeCluster());
  const { existed: wasResumed } = await value(client.resumeCluster());
  client.close();
  return { message: pause?.message, wasResumed };
}

export async function findRun(options: ConnectOptions) {
  const client = connect(options);
  const schedule = {
    name: "annual-report",
    project: "reports",
    when: { kind: "cron", cron: "0 0 1 1 *" },
    timezone: "UTC",
    overlap: "skip",
    catchUpMax: 1,
    jitterMillis: 0,
    paused: null,
    jobs: [{ name: "only", spec }],
  } as const;
  await value(client.putSchedule(schedule, false, { together: ["annual-report"] }));
  const { project } = (await value(client.getSchedule("annual-report"))).schedule?.definition ?? {};
  const jobId = "400000000001" as JobId;
  await value(client.runSchedule("annual-report", jobId));
  await value(client.cancelJob(jobId));
  const { wholeJobId } = await value(client.getRun("annual-report", ""));
  const { cancelledBy } = (await value(client.getJob(jobId))).job ?? {};
  await value(client.removeSchedule("annual-report"));
  client.close();
  return { project, isFound: wholeJobId === jobId, cancelledBy };
}

async function value<T>(call: CallResult<T>): Promise<T> {
  const result = await call;
  if (!result.ok) throw new Error(JSON.stringify(result.error));
  return result.value;
}
