import type { CallResult, ScheduleChange, Submission } from "../../engine/client/client.ts";
import { type ConnectOptions, connect } from "../../engine/client/grpc-client.ts";
import type { JobId } from "../../engine/lib/ids.ts";

/** A program written against the client of version 1.4.0. Never edit it to make it pass. */

/** Every field of that release. No node has the required label, so the jobs stay pending. */
const spec = {
  name: "released-eighth",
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

const schedule = {
  name: "annual-load",
  when: { kind: "cron", cron: "0 0 1 1 *" },
  timezone: "UTC",
  overlap: "skip",
  catchUpMax: 1,
  jitterMillis: 0,
  remindMillis: 86_400_000,
  alert: { noSuccessForMillis: 0, runningForMillis: 0, alertFailing: true },
  paused: null,
  jobs: [{ name: "only", spec }],
} as const;

export async function undoRemoval(options: ConnectOptions) {
  const client = connect(options);
  const { name } = schedule;
  await value(client.putSchedule(schedule, false));
  await value(client.removeSchedule(name));
  const { changes } = await value(client.getScheduleChanges(name));
  const items: readonly ScheduleChange[] = changes?.items ?? [];
  const definition = items.at(-1)?.before?.definition;
  if (definition !== undefined) await value(client.restoreSchedule(definition, false));
  const { schedule: restored } = await value(client.getSchedule(name));
  await value(client.removeSchedule(name));
  client.close();
  return {
    changes: items.map(({ number, kind, by, obstacle }) => ({ number, kind, by, obstacle })),
    remindMillis: restored?.definition?.remindMillis,
  };
}

export async function unsetCursor(options: ConnectOptions) {
  const client = connect(options);
  const name = "annual-export";
  await value(client.putSchedule({ ...schedule, name }, false));
  const cursors: (string | undefined)[] = [];
  for (const change of [{ previousResult: "41" }, { unsetPreviousResult: true }]) {
    const runId = `70000000000${cursors.length}` as JobId;
    const { jobIds } = await value(client.runSchedule(name, runId, {}, change));
    for (const id of jobIds) await value(client.cancelJob(id));
    cursors.push((await value(client.getSchedule(name))).schedule?.carried?.value);
  }
  const { schedule: stored } = await value(client.getSchedule(name));
  const { jobs } = await value(client.listJobs({ schedule: name }));
  const { machines, stopped } = await value(client.getLosses({ stale: false }));
  await value(client.removeSchedule(name));
  client.close();
  return {
    cursors,
    jobCount: jobs.length,
    isHeld: stored?.history.some(({ isCursorHeld }) => isCursorHeld),
    remarks: stored?.history.flatMap(({ remarks }) => remarks?.items ?? []),
    machineCount: machines.length,
    isStopped: stopped.some((one) => one.name === name),
  };
}

export async function divideUpload(options: ConnectOptions) {
  const client = connect(options);
  const data = new Uint8Array(3_072);
  const [totalBytes, hash] = [data.length, Bun.SHA256.hash(data, "hex")];
  const search = { matchesDefinitions: true, matchesJobs: true, wholeHash: hash };
  const { mayDivide, hasMatch } = await value(client.planUpload({ totalBytes, ...search }));
  await value(client.putUpload({ hash, totalBytes, offset: 0, data, isOneOfMany: true }));
  const list = await value(client.putUploadList([hash]));
  client.close();
  return { mayDivide, hasMatch, isListHash: list.hash === Bun.SHA512_256.hash(hash, "hex") };
}

export async function administer(options: ConnectOptions) {
  const client = connect(options);
  const request = { lifetimeMillis: 60_000, uses: 1, role: "worker", personal: true } as const;
  const { personal } = await value(client.createJoinToken(request));
  const vote = await client.allowVote("absent");
  const { listsOthers } = await value(client.listUsers());
  client.close();
  return { personal, vote: vote.ok ? "allowed" : vote.error.code, listsOthers };
}

async function value<T>(call: CallResult<T>): Promise<T> {
  const result = await call;
  if (!result.ok) throw new Error(JSON.stringify(result.error));
  return result.value;
}
