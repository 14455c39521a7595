import type { CallResult, RerunPlan, Submission } from "../../engine/client/client.ts";
import { type ConnectOptions, connect } from "../../engine/client/grpc-client.ts";
import type { JobId } from "../../engine/lib/ids.ts";
import * as rest from "../../engine/rest-client/index.js";
import { SlurmService } from "../../proto/gen/nl/v1/slurm.ts";

/** A program written against the clients of version 1.0.0. Never edit it to make it pass. */

/** Every field of that release. No node has the required label, so the jobs stay pending. */
const spec = {
  name: "released-fourth",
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

const id = (n: number): JobId => `30000000000${n}` as JobId;

export async function approveAndRerun(options: ConnectOptions) {
  const client = connect(options);
  const jobs = [
    { name: "review", spec: { ...spec, approve: "Deploy?" } },
    { name: "deploy", spec: { ...spec, after: [{ job: "review", when: "any" }], approve: "Now?" } },
  ] as const;
  const flow = { flowId: id(1), name: "site", description: "Deploys the site", jobs };
  await value(client.submitFlow(flow));
  const { steps, flow: info } = await value(client.getFlow("site"));
  const [review = "", deploy = ""] = steps.map(({ job }) => job?.id ?? "");
  await value(client.approveJob(review));
  await value(client.cancelJob(review));
  await value(client.rejectJob(deploy));
  const rejected = await value(client.waitJob(deploy, AbortSignal.timeout(10_000)));
  const rerun = { flow: id(1), newFlowId: id(2), onlyFailed: false, fromSteps: ["deploy"] };
  const { plan } = await value(client.rerunFlow({ ...rerun, jobs, dryRun: true }));
  await value(client.getChanges({ flow: id(1) }));
  const after = [{ job: review, when: "not_failed" }] as const;
  const array = { count: 1, maxParallel: 1, items: ["a b"], only: [], columns: 2 };
  await value(client.submitJob({ jobId: id(3), spec: { ...spec, after, array } }));
  const { lostAfterMillis } = (await value(client.getJob(id(3)))).job?.spec ?? {};
  client.close();
  const { description } = info ?? {};
  return { description, lostAfterMillis, rejectedState: rejected.state, actions: actions(plan) };
}

const actions = (plan: RerunPlan | undefined) => plan?.steps.map(({ action }) => action);

export async function useTriggers(options: ConnectOptions) {
  const client = connect(options);
  const common = {
    timezone: "UTC",
    overlap: "skip",
    catchUpMax: 1,
    jitterMillis: 0,
    alert: { noSuccessForMillis: 0, runningForMillis: 0, alertFailing: true },
    paused: null,
    jobs: [{ name: "only", spec }],
  } as const;
  const when = { kind: "cron", cron: "0 0 1 1 *" } as const;
  const extract = { ...common, name: "extract", description: "Once a year", when };
  const triggers = { needs: ["extract"], except: ["2030-01-01"] };
  const load = { ...common, name: "load", when: { kind: "none" }, ...triggers } as const;
  await value(client.putSchedule(load, true, { planned: ["extract"] }));
  await value(client.putSchedule(extract, false));
  await value(client.putSchedule(load, false));
  const { schedule } = await value(client.getSchedule("load"));
  const { needs, except } = schedule?.definition?.triggers ?? {};
  await value(client.removeSchedule("load"));
  await value(client.removeSchedule("extract"));
  client.close();
  return { needs, except };
}

export async function administer(options: ConnectOptions) {
  const client = connect(options);
  await value(client.setJobDefaults({ onLost: "wait" }));
  const { onLost } = await value(client.getJobDefaults());
  await value(client.setJobDefaults({ onLost: "" }));
  const first = await value(client.reserveSlurmIds(2));
  const second = await value(client.call(SlurmService.reserveSlurmIds, { count: 1 }));
  const selectors = [{ id: first.firstId, tasks: [] }];
  const { jobs } = await value(
    client.listSlurmJobs({ selectors, finishedSince: 0, cursor: undefined }),
  );
  client.close();
  return { onLost, slurmJobs: jobs.length, hasNewIds: second.firstId >= first.firstId + 2 };
}

/** The client of `import { connect } from "nl"`. */
export async function useRest(options: ConnectOptions) {
  const admin = connect(options);
  const url = (await value(admin.getStatus())).webAddress;
  const { token } = await value(admin.createToken({ user: "", role: "", lifetimeMillis: 60_000 }));
  admin.close();
  const client = rest.connect({ url, token, retryMillis: 1_000, requestTimeoutMillis: 10_000 });
  const jobId = await client.submit({ run: "true", approve: "Start?", description: "Waits" });
  await client.cancel(jobId);
  const { state, notes } = await client.wait(jobId);
  return { state, noteCount: notes.length };
}

async function value<T>(call: CallResult<T>): Promise<T> {
  const result = await call;
  if (!result.ok) throw new Error(JSON.stringify(result.error));
  return result.value;
}
