import { Counter, Registry } from "prom-client";
import type { UnixMillis } from "../model/ids.ts";
import type { ClusterView } from "../state/cluster-state.ts";
import type { Fact } from "../state/fact.ts";
import { callMeters } from "./call-meters.ts";
import {
  type Figures,
  nodeGauges,
  objectStoreGauges,
  type ReadStatuses,
  workerGauges,
} from "./gauges.ts";
import { JobMeters, jobGauges } from "./job-meters.ts";
import { type CountDeliveries, notificationMeters } from "./notification-meters.ts";
import { type AppliedEntry, RaftMeters } from "./raft-meters.ts";
import { scheduleMeters } from "./schedule-meters.ts";
import { storeMeters } from "./store-meters.ts";
import { type ReadLiveUsage, usageCounters, usageGauges } from "./usage-meters.ts";

type Sources = {
  /** When this process started. Older events were counted by the previous process. */
  readonly startedAt: UnixMillis;
  readonly now: () => UnixMillis;
  readonly isLeader: () => boolean;
  readonly view: () => ClusterView;
  readonly figures: () => Figures;
  readonly liveUsage: ReadLiveUsage;
  readonly statuses: ReadStatuses;
};

/** All metrics of one node. */
export class Metrics {
  readonly calls: ReturnType<typeof callMeters>;
  readonly raft: RaftMeters;
  readonly jobs: JobMeters;
  readonly onDelivery: CountDeliveries;
  readonly #registry = new Registry();
  readonly #countUsage = usageCounters(this.#registry);
  readonly #droppedSpans = new Counter({
    name: "nl_trace_spans_dropped_total",
    help: "Spans that the trace collector rejected, or that did not fit into the queue",
    registers: [this.#registry],
  });

  readonly #isLeader: () => boolean;
  readonly #startedAt: UnixMillis;

  constructor({ startedAt, now, isLeader, view, figures, liveUsage, statuses }: Sources) {
    this.calls = callMeters(this.#registry);
    this.raft = new RaftMeters(this.#registry);
    this.#startedAt = startedAt;
    this.jobs = new JobMeters(this.#registry);
    this.#isLeader = isLeader;
    this.onDelivery = notificationMeters(this.#registry, view, now);
    jobGauges(this.#registry, view, now);
    workerGauges(this.#registry, view, statuses);
    objectStoreGauges(this.#registry, view, now);
    storeMeters(this.#registry, view);
    scheduleMeters(this.#registry, view);
    nodeGauges(this.#registry, figures);
    usageGauges(this.#registry, liveUsage);
  }

  /** The log is replayed after a restart, on the leader too. */
  onFacts(facts: readonly Fact[], view: ClusterView): void {
    const isNews = facts.length > 0 && view.appliedAt >= this.#startedAt;
    if (!isNews || !this.#isLeader()) return;
    this.jobs.hear(facts, view);
    this.#countUsage(facts, view);
  }

  onApplied(batch: readonly AppliedEntry[]): void {
    for (const entry of batch) {
      if ((entry.command?.at ?? 0) >= this.#startedAt) this.raft.onApplied(entry);
    }
  }

  readonly onSpansDropped = (count: number): void => this.#droppedSpans.inc(count);

  /** In the text format of Prometheus. */
  text(): Promise<string> {
    return this.#registry.metrics();
  }
}
