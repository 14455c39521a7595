import type { CallResult, Submission } from "../../engine/client/client.ts";
import { type ConnectOptions, connect } from "../../engine/client/grpc-client.ts";
import type { JobId } from "../../engine/lib/ids.ts";

/** A program written against the client of version 1.3.0. Never edit it to make it pass. */

/** Every field of that release. No node has the required label, so the jobs stay pending. */
const spec = {
  name: "released-seventh",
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
} as const satisfies Submission["spec"];

export async function carryResult(options: ConnectOptions) {
  const client = connect(options);
  const name = "semiannual-load";
  const schedule = {
    name,
    when: { kind: "cron", cron: "0 0 1 1 *; 0 0 1 7 *" },
    timezone: "Europe/Paris",
    overlap: "skip",
    catchUpMax: 1,
    jitterMillis: 0,
    team: "loaders",
    doneBy: "07:00",
    failingRuns: 3,
    alert: { noSuccessForMillis: 0, runningForMillis: 0, alertFailing: true },
    paused: null,
    jobs: [{ name: "only", spec }],
  } as const;
  const { effects } = await value(client.putSchedule(schedule, false));
  const runId = "600000000001" as JobId;
  const { jobIds } = await value(client.runSchedule(name, runId, {}, { previousResult: "41" }));
  for (const id of jobIds) await value(client.cancelJob(id));
  const page = { limit: 10, before: 0, foldEmpty: true };
  const { schedule: stored } = await value(client.getScheduleHistory(name, page));
  const { schedule: whole } = await value(client.getSchedule(name));
  const lastSuccess = await client.getRun(name, "last-success");
  await value(client.removeSchedule(name));
  client.close();
  const { cron, team, doneBy, failingRuns, jobs } = whole?.definition ?? {};
  return {
    effects: effects.map(({ kind }) => kind),
    definition: { cron, team, doneBy, failingRuns },
    job: { carry: jobs?.[0]?.spec?.carry, emptyOnExit: jobs?.[0]?.spec?.emptyOnExit },
    carried: whole?.carried?.value,
    runs: stored?.history.map(({ state, previousResult }) => ({ state, previousResult })),
    lastSuccess: lastSuccess.ok ? "found" : lastSuccess.error.code,
  };
}

export async function administer(options: ConnectOptions) {
  const client = connect(options);
  const invited = await value(client.inviteUser({ name: "bea", role: "viewer", team: "readers" }));
  const { teams } = await value(client.listTeams());
  await value(client.removeTeam("readers"));
  const { version } = await value(client.getTimeZones(""));
  const { zones } = await value(client.getTimeZones(version));
  client.close();
  return {
    role: invited.role,
    isLink: URL.canParse(invited.link),
    teams: teams.map(({ name, members }) => ({ name, members })),
    zoneCount: zones.length,
  };
}

async function value<T>(call: CallResult<T>): Promise<T> {
  const result = await call;
  if (!result.ok) throw new Error(JSON.stringify(result.error));
  return result.value;
}
