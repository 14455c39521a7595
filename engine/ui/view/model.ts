import type {
  ClusterEvent,
  ClusterStatus,
  GetOverviewResponse,
  Job,
  JobUsage,
  Node,
  NodeUsage,
  WatchEvent,
} from "../../client/client.ts";
import type { Losses } from "../../model/node/losses.ts";
import type { Viewer } from "../../model/users/may-offer.ts";
import { totalJobCount, wholeJobs } from "./job-counts.ts";
import type { Attention } from "./problems.ts";

export type Connection =
  | { readonly kind: "connecting"; readonly address: string }
  | { readonly kind: "loading"; readonly nodeId: string; readonly total: number }
  | { readonly kind: "attached"; readonly nodeId: string; readonly roundTripMillis: number | null }
  /** The connection was lost, and the data is marked as stale. */
  | {
      readonly kind: "reconnecting";
      readonly since: number;
      readonly tries: number;
      readonly reason: string;
    }
  | { readonly kind: "refused"; readonly message: string };

/** Live measurements, by node ID and by job ID. */
export type LiveUsage = {
  readonly nodes: ReadonlyMap<string, NodeUsage>;
  readonly jobs: ReadonlyMap<string, JobUsage>;
};

/** Data that the watch stream lacks and that is polled. Null or empty while it is unknown. */
export type Polled = {
  readonly usage: LiveUsage | null;
  readonly overview: GetOverviewResponse | null;
  /** The scheduler's wait reasons, by job ID. */
  readonly queueReasons: ReadonlyMap<string, string>;
  readonly attention?: Attention | null;
  /** The step on the screen, if its run has failed. */
  readonly failedRun?: { readonly jobId: string; readonly reason: string } | undefined;
  readonly losses?: Losses | null;
  readonly viewer?: Viewer;
};

/**
 * All cluster data that a screen can show. `reduce` mutates it in place, so that 10,000 jobs are
 * not copied per frame. Renderers subscribe to `version`, which increases with every change.
 */
export type Model = {
  version: number;
  connection: Connection;
  clusterName: string;
  status: ClusterStatus | null;
  readonly jobs: Map<string, Job>;
  /** Jobs that the incoming snapshot has not listed yet. They stay, so that lists do not jump. */
  readonly unconfirmedJobs: Set<string>;
  readonly nodes: Map<string, Node>;
  readonly events: ClusterEvent[];
  totalJobs: number;
  /** When data last arrived from the cluster, in Unix milliseconds. */
  updatedAt: number;
  /** The elements of the open array, which is a single row in `jobs`. */
  elements: Model | null;
  /** Maximum finished jobs to keep. Older ones are dropped from the model, not from the cluster. */
  readonly finishedMax: number;
  polled: Polled;
};

const EVENTS_MAX = 500;
const FINISHED_MAX = 1_000;

export const createModel = (now: number, finishedMax = FINISHED_MAX): Model => ({
  version: 0,
  connection: { kind: "connecting", address: "" },
  clusterName: "",
  status: null,
  jobs: new Map(),
  unconfirmedJobs: new Set(),
  nodes: new Map(),
  events: [],
  totalJobs: 0,
  updatedAt: now,
  elements: null,
  finishedMax,
  polled: { usage: null, overview: null, queueReasons: new Map() },
});

/** Why actions are unavailable, or empty if they are available. */
export function whyActionsWait({ connection, status }: Model): string {
  if (connection.kind !== "attached") return "not connected: actions are unavailable";
  return status?.leaderId === "" ? "no leader: actions are unavailable" : "";
}

/** Applies a watch event to the model. `now` is in Unix milliseconds. */
export function reduce(model: Model, event: WatchEvent, now: number): void {
  model.version += 1;
  if (event.kind !== "connecting" && event.kind !== "lost") model.updatedAt = now;
  switch (event.kind) {
    case "connecting":
      model.connection = connecting(model.connection, event.address);
      return;
    case "attached":
      model.clusterName = event.clusterName;
      model.connection = event.resumed
        ? { kind: "attached", nodeId: event.nodeId, roundTripMillis: null }
        : { kind: "loading", nodeId: event.nodeId, total: 0 };
      return;
    case "snapshot":
      applySnapshot(model, event);
      return;
    case "delta":
      applyDelta(model, event);
      return;
    case "status":
      model.status = event.status;
      model.totalJobs = totalJobsInStatus(event.status) ?? model.totalJobs;
      return;
    case "alive":
      if (model.connection.kind === "attached") {
        model.connection = { ...model.connection, roundTripMillis: event.roundTripMillis };
      }
      return;
    case "lost":
      model.connection = lost(model.connection, event.reason, now);
      return;
    case "refused":
      model.connection = { kind: "refused", message: event.error.message };
      return;
    default:
      event satisfies never;
  }
}

function totalJobsInStatus(status: ClusterStatus): number | null {
  const jobs = wholeJobs(status);
  return jobs && totalJobCount(jobs);
}

function connecting(before: Connection, address: string): Connection {
  if (before.kind === "reconnecting") return { ...before, tries: before.tries + 1 };
  return { kind: "connecting", address };
}

function lost(before: Connection, reason: string, now: number): Connection {
  if (before.kind === "reconnecting") return { ...before, reason };
  if (before.kind === "connecting") return before;
  return { kind: "reconnecting", since: now, tries: 0, reason };
}

function applySnapshot(model: Model, event: Extract<WatchEvent, { kind: "snapshot" }>): void {
  if (event.first) {
    for (const id of model.jobs.keys()) model.unconfirmedJobs.add(id);
    model.nodes.clear();
  }
  for (const job of event.jobs) {
    model.jobs.set(job.id, job);
    model.unconfirmedJobs.delete(job.id);
  }
  if (event.done) {
    for (const id of model.unconfirmedJobs) model.jobs.delete(id);
    model.unconfirmedJobs.clear();
  }
  for (const node of event.nodes) model.nodes.set(node.id, node);
  model.totalJobs = event.totalJobs;
  const { connection } = model;
  if (connection.kind !== "loading") return;
  model.connection = event.done
    ? { kind: "attached", nodeId: connection.nodeId, roundTripMillis: null }
    : { ...connection, total: event.totalJobs };
}

function applyDelta(model: Model, event: Extract<WatchEvent, { kind: "delta" }>): void {
  for (const job of event.jobs) {
    if (!model.jobs.has(job.id)) model.totalJobs += 1;
    model.jobs.set(job.id, job);
  }
  for (const id of event.removedJobs) model.jobs.delete(id);
  model.totalJobs = Math.max(model.jobs.size, model.totalJobs - event.removedJobs.length);
  for (const node of event.nodes) model.nodes.set(node.id, node);
  for (const id of event.removedNodes) model.nodes.delete(id);
  model.events.push(...event.events);
  if (model.events.length > EVENTS_MAX) model.events.splice(0, model.events.length - EVENTS_MAX);
  forgetOldest(model);
}

function forgetOldest(model: Model): void {
  const { finishedMax } = model;
  const excess = model.jobs.size - 2 * finishedMax;
  if (excess <= 0) return;
  const finished = [...model.jobs.values()]
    .filter(({ finishedAt }) => finishedAt > 0)
    .sort((a, b) => a.finishedAt - b.finishedAt);
  for (const { id } of finished.slice(0, Math.max(0, finished.length - finishedMax))) {
    model.jobs.delete(id);
  }
}
