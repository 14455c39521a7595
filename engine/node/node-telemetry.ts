import { LiveUsage } from "../api/usage/live-usage.ts";
import type { JobId, NodeId } from "../model/ids.ts";
import type { TaskUsageReader } from "../model/usage/local-usage.ts";
import type { Clock } from "../platform/clock.ts";
import type { DiskSpace } from "../platform/disk-space.ts";
import type { LeaderLink } from "../platform/leader-link.ts";
import type { Ports } from "../platform/ports.ts";
import type { Replica, RoleEvent } from "../replica/replica.ts";
import type { HeldCertificates } from "../security/certificates/held-certificates.ts";
import type { ClusterView } from "../state/cluster-state.ts";
import type { Fact } from "../state/fact.ts";
import { isJobFinished } from "../state/jobs/attempts/attempt-lifecycle.ts";
import { specOf } from "../state/jobs/spec-of.ts";
import type { Figures, ReadStatuses } from "../telemetry/gauges.ts";
import { spansOf } from "../telemetry/job-spans.ts";
import { Metrics } from "../telemetry/metrics.ts";
import { TraceExporter } from "../telemetry/trace-exporter.ts";
import { isExported, traceSettingsOf } from "../telemetry/trace-settings.ts";
import { localUsageReader } from "./local-usage.ts";
import { NULL_TASK_HOST } from "./null-task-host.ts";

type MetricsOptions = {
  readonly disk: DiskSpace;
  readonly clock: Clock;
  readonly certificates: Pick<HeldCertificates, "ends">;
  readonly identity: { readonly nodeId: NodeId };
  readonly links: { readonly leader: LeaderLink };
  /** Null on a server-only node. */
  readonly worker: TaskUsageReader | null;
  readonly statuses: ReadStatuses;
};

/** Connects the metrics to the modules that they measure. */
export function startMetrics(
  replica: Replica,
  { disk, clock, certificates, identity, links, worker, statuses }: MetricsOptions,
): Metrics {
  const figures = (): Figures => {
    const { raft, role, ready } = replica.status();
    const { logWrite, commit, apply, loopLag } = replica.latencies();
    return {
      isLeader: role === "leader",
      isReady: ready,
      term: raft.term,
      commitIndex: raft.commit,
      lastIndex: raft.lastIndex,
      snapshotIndex: raft.snapshotIndex,
      uncommittedBytes: raft.uncommittedBytes,
      isDiskWell: disk.shortage() === null && !raft.diskStalled,
      certificateEnds: certificates.ends(),
      latencies: { log_write: logWrite, commit, apply, loop_lag: loopLag },
    };
  };
  let role: RoleEvent["role"] = replica.status().role;
  const isLeader = () => role === "leader";
  const startedAt = clock.now();
  const liveUsage = new LiveUsage({
    nodeId: identity.nodeId,
    replica,
    leaderLink: links.leader,
    readLocalUsage: localUsageReader(worker ?? NULL_TASK_HOST),
    platform: { clock },
  });
  const metrics = new Metrics({
    startedAt,
    now: () => clock.now(),
    isLeader,
    view: () => replica.view,
    figures,
    statuses,
    liveUsage: () => liveUsage.read(),
  });
  replica.listen({
    onFacts: (facts, view) => metrics.onFacts(facts, view),
    onApplied: (batch) => metrics.onApplied(batch),
    onRole: (event) => {
      role = event.role;
      metrics.raft.onLeader(event.leader);
    },
  });
  return metrics;
}

type Tracing = Omit<Ports, "random"> & {
  readonly nodeId: NodeId;
  readonly replica: Pick<Replica, "listen" | "status">;
  readonly env: Readonly<Record<string, string | undefined>>;
  readonly onDropped: (spans: number) => void;
};

/** Exports job traces from the leader, if the environment specifies a collector. */
export function startTraces(tracing: Tracing): void {
  const { nodeId, replica, clock, timers, logger, env, onDropped } = tracing;
  const { settings, warnings } = traceSettingsOf(env);
  for (const warning of warnings) logger.log("warn", warning);
  if (settings === null) return;
  const exporter = new TraceExporter({ ...settings, timers, logger, onDropped });
  const startedAt = clock.now();
  const exportJob = (view: ClusterView, jobId: JobId): void => {
    const job = view.jobs.get(jobId);
    if (job === undefined) return;
    const spec = specOf(job.spec);
    if (!isExported(spec.env, env)) return;
    exporter.add(spansOf({ job, attempts: view.attemptsOf(job.id), spec, leaderId: nodeId }));
  };
  const onFacts = (facts: readonly Fact[], view: ClusterView): void => {
    // The log is replayed after a restart, and older entries have already been exported.
    if (replica.status().role !== "leader" || view.appliedAt < startedAt) return;
    for (const fact of facts) {
      if (fact.kind === "job-changed" && isJobFinished(fact)) exportJob(view, fact.jobId);
    }
  };
  replica.listen({ onFacts });
}
