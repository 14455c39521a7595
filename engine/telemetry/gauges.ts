import { Gauge, type Registry } from "prom-client";
import type { LatencySummary } from "../lib/time/latency-window.ts";
import type { NodeId, UnixMillis } from "../model/ids.ts";
import { takesJobs } from "../model/node/node-status.ts";
import { isObjectStoreWritable, objectStoreOf } from "../state/blobs/object-store.ts";
import type { ClusterView, NodeRecord } from "../state/cluster-state.ts";

/** A node's status at the time of a scrape. */
export type Figures = {
  readonly isLeader: boolean;
  readonly isReady: boolean;
  readonly term: number;
  readonly commitIndex: number;
  readonly lastIndex: number;
  readonly snapshotIndex: number;
  readonly uncommittedBytes: number;
  /** False when the disk is low on space or a write is hanging. */
  readonly isDiskWell: boolean;
  readonly certificateEnds: Readonly<Record<"node" | "authority", UnixMillis>>;
  readonly latencies: Readonly<
    Record<"log_write" | "commit" | "apply" | "loop_lag", LatencySummary>
  >;
};

type ScalarFigure = Exclude<keyof Figures, "certificateEnds" | "latencies">;

/** A gauge without labels, which is read at each scrape. */
export function scalarGauge(
  register: Registry,
  name: string,
  help: string,
  read: () => number,
): void {
  new Gauge({
    name,
    help,
    registers: [register],
    collect() {
      this.set(read());
    },
  });
}

/** Raft and disk gauges, specific to each node. */
export function nodeGauges(register: Registry, figures: () => Figures): void {
  const gauge = (name: string, help: string, figure: ScalarFigure): void =>
    scalarGauge(register, name, help, () => Number(figures()[figure]));
  gauge("nl_raft_is_leader", "1 if this node is the leader", "isLeader");
  gauge("nl_ready", "1 while this node serves reads and writes", "isReady");
  gauge("nl_raft_term", "Current Raft term", "term");
  gauge("nl_raft_commit_index", "Index of the last committed entry", "commitIndex");
  gauge("nl_raft_last_index", "Index of the last log entry", "lastIndex");
  gauge(
    "nl_raft_snapshot_index",
    "Index of the last entry in the latest snapshot",
    "snapshotIndex",
  );
  gauge("nl_raft_uncommitted_bytes", "Bytes of entries not yet committed", "uncommittedBytes");
  gauge("nl_disk_ok", "0 if the disk is low on space or a write is stalled", "isDiskWell");
  new Gauge({
    name: "nl_certificate_ends_seconds",
    registers: [register],
    labelNames: ["of"],
    help: "Certificate expiry time in seconds since the Unix epoch",
    collect() {
      for (const [of, at] of Object.entries(figures().certificateEnds)) this.set({ of }, at / 1000);
    },
  });
  latencyGauge(register, figures);
  processGauges(register);
}

function latencyGauge(register: Registry, figures: () => Figures): void {
  const measured = new Set<string>();
  const gauge = new Gauge({
    name: "nl_latency_seconds",
    registers: [register],
    labelNames: ["of", "quantile"],
    help:
      "Latency over the last one to two minutes: log_write, commit (on the leader), apply, " +
      "loop_lag",
    collect() {
      // Otherwise one slow write on an idle cluster would be reported forever.
      for (const of of measured)
        for (const quantile of ["0.5", "0.99"]) this.set({ of, quantile }, 0);
      for (const [of, { count, p50Millis, p99Millis }] of Object.entries(figures().latencies)) {
        if (count === 0) continue;
        measured.add(of);
        this.set({ of, quantile: "0.5" }, p50Millis / 1000);
        this.set({ of, quantile: "0.99" }, p99Millis / 1000);
      }
    },
  });
  // Prometheus reserves the label `quantile` for summaries, which also need a sum and a count.
  Object.assign(gauge, { type: "untyped" });
}

function processGauges(register: Registry): void {
  scalarGauge(register, "nl_process_resident_bytes", "Resident memory of the agent in bytes", () =>
    process.memoryUsage.rss(),
  );
  scalarGauge(register, "nl_process_cpu_seconds", "CPU time of the agent in seconds", () => {
    const { user, system } = process.cpuUsage();
    return (user + system) / 1e6;
  });
}

/** The status of each node, which is the leader's on every server. */
export type ReadStatuses = () => readonly {
  readonly id: string;
  readonly status?: string | undefined;
}[];

/** `lost` and `draining` are released values, and each covers several statuses. */
function workerState({ liveness, drain }: NodeRecord, status?: string) {
  if (liveness === "lost") return "lost";
  if (drain !== null) return "draining";
  return takesJobs(status) ? "ready" : "unready";
}

/** Gauges for the nodes and their slots, identical on every server. */
export function workerGauges(
  register: Registry,
  view: () => ClusterView,
  statuses: ReadStatuses,
): void {
  new Gauge({
    name: "nl_node_status",
    help: "1 for the current status of each node",
    registers: [register],
    labelNames: ["node", "status"],
    collect() {
      this.reset();
      for (const { id: node, status = "" } of statuses()) this.set({ node, status }, 1);
    },
  });
  new Gauge({
    name: "nl_workers",
    help: "Nodes that run jobs",
    registers: [register],
    labelNames: ["state"],
    collect() {
      const counts = { ready: 0, unready: 0, draining: 0, lost: 0 };
      for (const { id, status } of statuses()) {
        const node = view().nodes.get(id as NodeId);
        if (node !== undefined && node.slots > 0) counts[workerState(node, status)] += 1;
      }
      for (const [state, count] of Object.entries(counts)) this.set({ state }, count);
    },
  });
  new Gauge({
    name: "nl_worker_slots",
    help: "Task slots of the nodes that run jobs",
    registers: [register],
    labelNames: ["node", "state"],
    collect() {
      this.reset();
      for (const { id: node, slots, owner } of view().nodes.values()) {
        const used = view().heldOn(node).slots;
        this.set({ node, state: "used" }, used);
        // A personal worker can claim any number of slots, and other users cannot use them.
        if (owner === undefined) this.set({ node, state: "free" }, Math.max(0, slots - used));
      }
    },
  });
}

/** Identical on every server. Without object storage they have no value. */
export function objectStoreGauges(
  register: Registry,
  view: () => ClusterView,
  now: () => number,
): void {
  const gauge = (name: string, help: string, value: (backupAt: UnixMillis) => number): void => {
    new Gauge({
      name,
      help,
      registers: [register],
      collect() {
        const store = objectStoreOf(view());
        if (store === undefined) this.remove();
        else this.set(value(store.backupAt));
      },
    });
  };
  gauge("nl_object_store_ok", "0 while object storage takes no copies", () =>
    Number(isObjectStoreWritable(view())),
  );
  gauge(
    "nl_backup_age_seconds",
    "Age of the newest backup in object storage; +Inf if none",
    (at) => (at === 0 ? Number.POSITIVE_INFINITY : Math.max(0, now() - at) / 1000),
  );
}
