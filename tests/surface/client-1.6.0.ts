import type { CallResult, Submission } from "../../engine/client/client.ts";
import { type ConnectOptions, connect } from "../../engine/client/grpc-client.ts";

/** A program written against the client of version 1.6.0. Never edit it to make it pass. */

/** Every field of that release. No node has its machine, so the jobs stay pending. */
const spec = {
  name: "released-tenth",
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
  shmBytes: 0,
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
  notify: [{ to: "none", when: "failure", secret: "" }],
  require: [],
  prefer: [],
  placement: "",
  here: "/srv",
  machine: "absent",
  umask: "",
  givenLimits: [],
  explicit: [],
  submittedMemoryBytes: 0,
  after: [],
  array: null,
  concurrency: null,
  allowFailure: false,
  carry: false,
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
  outputs: "required",
  oversubscribe: true,
  mailto: "alice",
  killMode: "process",
} as const satisfies Submission["spec"];

const schedule = {
  name: "annual-archive",
  when: { kind: "cron", cron: "0 0 1 1 *" },
  timezone: "UTC",
  overlap: "allow",
  catchUpMax: 0,
  jitterMillis: 0,
  paused: null,
  jobs: [{ name: "only", spec }],
} as const;

export async function pauseUntil(options: ConnectOptions, until: number) {
  const client = connect(options);
  const { name } = schedule;
  await value(client.putSchedule(schedule, false));
  await value(client.pauseSchedule(name, true, { until }));
  const { schedules } = await value(client.getAttention({ limit: 100 }));
  const listed = schedules.find((one) => one.name === name);
  const { effects } = await value(client.pauseSchedule(name, false, { noCatchUp: true }));
  const { schedule: resumed } = await value(client.getSchedule(name));
  const stored = resumed?.definition?.jobs[0]?.spec;
  await value(client.removeSchedule(name));
  client.close();
  return {
    pauses: [listed?.pausedUntil, resumed?.pausedUntil],
    state: listed?.state,
    effects,
    fields: [stored?.outputs, stored?.oversubscribe, stored?.mailto, stored?.killMode],
  };
}

async function value<T>(call: CallResult<T>): Promise<T> {
  const result = await call;
  if (!result.ok) throw new Error(JSON.stringify(result.error));
  return result.value;
}
