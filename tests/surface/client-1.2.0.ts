import type { CallResult, Submission } from "../../engine/client/client.ts";
import { type ConnectOptions, connect } from "../../engine/client/grpc-client.ts";
import type { JobId } from "../../engine/lib/ids.ts";

/** A program written against the client of version 1.2.0. Never edit it to make it pass. */

/** Every field of that release. No node has the required label, so the jobs stay pending. */
const spec = {
  name: "released-sixth",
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

export async function manageTeam(options: ConnectOptions) {
  const client = connect(options);
  await value(client.setTeam("data", ["alice"]));
  const { teams } = await value(client.listTeams());
  await value(client.removeTeam("data"));
  const { teams: remaining } = await value(client.listTeams());
  client.close();
  return { teams: teams.map(({ name, members }) => ({ name, members })), remaining };
}

export async function readRunRecord(options: ConnectOptions) {
  const client = connect(options);
  const schedule = {
    name: "annual-audit",
    when: { kind: "cron", cron: "0 0 1 1 *" },
    timezone: "Europe/Paris",
    overlap: "skip",
    catchUpMax: 1,
    jitterMillis: 0,
    keepRuns: 5,
    paused: null,
    jobs: [{ name: "only", spec }],
  } as const;
  const { effects } = await value(client.putSchedule(schedule, false));
  const jobId = "500000000001" as JobId;
  await value(client.runSchedule("annual-audit", jobId));
  await value(client.cancelJob(jobId));
  const { schedule: stored } = await value(client.getSchedule("annual-audit"));
  await value(client.removeSchedule("annual-audit"));
  client.close();
  return {
    effects: effects.map(({ kind }) => kind),
    keepRuns: stored?.definition?.keepRuns,
    runs: stored?.history.map(({ state, timezone }) => ({ state, timezone })),
  };
}

export async function administer(options: ConnectOptions) {
  const client = connect(options);
  await value(client.setDefaultReceivers({ receivers: [] }));
  const { receivers } = await value(client.getDefaultReceivers());
  const { host } = await value(client.getNodeReceiver());
  const { events } = await value(client.listEvents({ limit: 1, nodeId: "" }));
  const { nodes } = await value(client.probeNodes());
  client.close();
  return { receivers, host, eventCount: events.length, nodeCount: nodes.length };
}

async function value<T>(call: CallResult<T>): Promise<T> {
  const result = await call;
  if (!result.ok) throw new Error(JSON.stringify(result.error));
  return result.value;
}
