import type { Job } from "../../../client/client.ts";
import { createModel, type Model, reduce } from "../model.ts";
import type { OpenFlow } from "../ui-state.ts";
import { NOW, sampleJob, sampleModel, sampleStatus } from "./sample-model.ts";

const FLOW = "01k0flowaaaa";
const NAMES = ["compile", "shards", "merge", "alarm", "deploy"] as const;
const [COMPILE, SHARDS, MERGE, ALARM, DEPLOY] = NAMES.map((name) =>
  `01k0${name}aaaaa`.slice(0, 12),
);

/** A flow with a 200-element array (37 finished), a job blocked on its key, and a held job. */
export function orderModel(): { readonly model: Model; readonly flow: OpenFlow } {
  const model = sampleModel();
  const jobs = flowJobs();
  const rows = { removedJobs: [], removedNodes: [], nodes: [], events: [] };
  reduce(model, { kind: "delta", ...rows, jobs }, NOW);
  const elements = {
    pending: 10,
    assigned: 0,
    running: 20,
    completed: 34,
    failed: 3,
    cancelled: 0,
  };
  const counts = { pending: 14, assigned: 0, running: 22, completed: 36, failed: 4, cancelled: 0 };
  reduce(model, { kind: "status", status: sampleStatus({ counts, elements }) }, NOW);
  model.elements = createModel(NOW);
  reduce(model.elements, { kind: "delta", ...rows, jobs: elementsOf(67) }, NOW);
  return { model, flow: flowOf(jobs) };
}

function flowJobs(): readonly Job[] {
  const began = { reason: "", startedAt: NOW - 90_000, nodeId: "n1" };
  return [
    job(COMPILE, { ...began, state: "completed", exitCode: 0, finishedAt: NOW - 60_000 }),
    job(SHARDS, {
      ...began,
      state: "running",
      nodeId: "",
      elements: { total: 200, created: 67, completed: 34, failed: 3, cancelled: 0 },
    }),
    job(MERGE, { reason: "blocked" }, [COMPILE, SHARDS]),
    job(ALARM, { reason: "held" }),
    job(DEPLOY, { reason: "blocked", flow: "" }),
  ];
}

function job(id = "", change: Partial<Job> = {}, after: readonly (string | undefined)[] = []): Job {
  const { spec } = sampleJob(id);
  if (spec === undefined) throw new Error("the sample has a spec");
  const name = id.slice(4).replace(/a+$/, "");
  const array = id === SHARDS ? { count: 200, maxParallel: 20, items: [], only: [] } : undefined;
  const concurrency = id === DEPLOY ? { key: "production", overlap: "queue" } : undefined;
  const links = after.map((before = "") => ({ job: before, when: "success" }));
  return sampleJob(id, {
    flow: FLOW,
    origin: id === DEPLOY ? undefined : { flowId: FLOW, name: "nightly", timezone: "" },
    submittedIndex: 48_300,
    submittedOrder: id.charCodeAt(4),
    ...change,
    spec: { ...spec, name, array, concurrency, after: links },
  });
}

function elementsOf(count: number): readonly Job[] {
  return Array.from({ length: count }, (_, at) => {
    const isFinished = at < 37;
    const failed = { state: "failed", reason: "exit-code", exitCode: 2 };
    const state = isFinished ? { state: "completed", exitCode: 0 } : { state: "running" };
    return job(SHARDS, {
      id: `01k1${String(at).padStart(8, "0")}`,
      array: SHARDS ?? "",
      arrayIndex: at,
      reason: "",
      nodeId: `n${(at % 3) + 1}`,
      startedAt: NOW - 60_000 + at * 100,
      ...(at < 57 ? state : { reason: "queued", nodeId: "", startedAt: 0 }),
      ...(at % 12 === 7 && isFinished ? failed : {}),
      finishedAt: isFinished ? NOW - 30_000 : 0,
    });
  });
}

function flowOf(jobs: readonly Job[]): OpenFlow {
  const after = [[], ["compile"], ["compile", "shards"], ["merge"]];
  return {
    info: {
      id: FLOW,
      name: "nightly",
      submittedAt: NOW - 90_000,
      principal: "user/alice",
      schedule: "nightly",
      state: "running",
      counts: { completed: 1, running: 1, pending: 2 },
      failedStep: "",
      timedOut: false,
      rerunOf: "",
    },
    steps: jobs.slice(0, 4).map((step, at) => ({
      name: NAMES[at] ?? "",
      job: step,
      after: after[at] ?? [],
      isFinally: false,
      allowFailure: false,
    })),
  };
}
