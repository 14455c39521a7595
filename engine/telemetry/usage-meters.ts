import { Counter, Gauge, type Registry } from "prom-client";
import type { Resources } from "../model/job-spec.ts";
import type { Attempt, ClusterView } from "../state/cluster-state.ts";
import type { Fact } from "../state/fact.ts";
import { specOf } from "../state/jobs/spec-of.ts";

type CurrentUse = {
  readonly nodeId: string;
  readonly cpuUsedMillis?: number | undefined;
  readonly memoryUsedBytes?: number | undefined;
};

type NodeUse = CurrentUse & {
  readonly cpuMillis: number;
  readonly memoryBytes: number;
  readonly cpuReservedMillis: number;
  readonly memoryReservedBytes: number;
};

/** The calls of one scrape share one result. */
export type ReadLiveUsage = () => Promise<{
  readonly nodes: readonly NodeUse[];
  readonly jobs: readonly CurrentUse[];
}>;

const RESOURCES = [
  {
    name: "nl_node_cpu_cores",
    unit: 1000,
    fields: { capacity: "cpuMillis", reserved: "cpuReservedMillis", used: "cpuUsedMillis" },
  },
  {
    name: "nl_node_memory_bytes",
    unit: 1,
    fields: { capacity: "memoryBytes", reserved: "memoryReservedBytes", used: "memoryUsedBytes" },
  },
] as const;

/** Live usage by node. A value that is unknown has no series. */
export function usageGauges(register: Registry, read: ReadLiveUsage): void {
  for (const { name, unit, fields } of RESOURCES) {
    new Gauge({
      name,
      help: "Capacity, reserved by jobs, used by the machine, and used by jobs",
      registers: [register],
      labelNames: ["node", "of"],
      async collect() {
        const { nodes, jobs } = await read();
        const jobsByNode = Map.groupBy(jobs, ({ nodeId }) => nodeId);
        this.reset();
        for (const node of nodes) {
          for (const [of, amount] of knownAmounts(
            node,
            jobsByNode.get(node.nodeId) ?? [],
            fields,
          )) {
            this.set({ node: node.nodeId, of }, amount / unit);
          }
        }
      },
    });
  }
}

function knownAmounts(
  node: NodeUse,
  jobs: readonly CurrentUse[],
  fields: (typeof RESOURCES)[number]["fields"],
): readonly (readonly [string, number])[] {
  const amounts = {
    capacity: node[fields.capacity],
    reserved: node[fields.reserved],
    used: node[fields.used],
    used_by_jobs: knownSum(jobs.map((job) => job[fields.used])),
  };
  return Object.entries(amounts).flatMap(([of, amount]) =>
    amount === undefined ? [] : [[of, amount] as const],
  );
}

/** Leaves out jobs that have just started. Undefined if there are jobs and none is measured. */
function knownSum(amounts: readonly (number | undefined)[]): number | undefined {
  const known = amounts.filter((amount) => amount !== undefined);
  return known.length === 0 && amounts.length > 0 ? undefined : known.reduce((a, b) => a + b, 0);
}

/** Totals of ended attempts. An attempt's reservation counts only if its use was measured. */
export function usageCounters(
  register: Registry,
): (facts: readonly Fact[], view: ClusterView) => void {
  const counter = (name: string, help: string) =>
    new Counter({ name, help, registers: [register], labelNames: ["of"] });
  const cpu = counter(
    "nl_attempt_cpu_seconds_total",
    "CPU time of ended attempts: reserved, used, throttled",
  );
  const memory = counter(
    "nl_attempt_memory_bytes_total",
    "Sum of the memory of ended attempts: reserved, peak",
  );
  const count = (attempt: Attempt, resources: Resources): void => {
    const { startedAt, finishedAt, cpuTimeMillis, throttledMillis, peakMemoryBytes } = attempt;
    if (cpuTimeMillis !== null && startedAt !== null && finishedAt !== null) {
      const seconds = Math.max(0, finishedAt - startedAt) / 1000;
      cpu.inc({ of: "reserved" }, (seconds * resources.cpuMillis) / 1000);
      cpu.inc({ of: "used" }, cpuTimeMillis / 1000);
    }
    if (throttledMillis !== null) cpu.inc({ of: "throttled" }, throttledMillis / 1000);
    if (peakMemoryBytes > 0) {
      memory.inc({ of: "reserved" }, attempt.memoryBytes ?? resources.memoryBytes);
      memory.inc({ of: "peak" }, peakMemoryBytes);
    }
  };
  return (facts, view) => {
    for (const fact of facts) {
      if (fact.kind !== "attempt-changed" || fact.state !== "exited") continue;
      const attempt = view.attempt(fact.attemptId);
      const job = attempt && view.jobs.get(attempt.jobId);
      if (attempt && job) count(attempt, specOf(job.spec).resources);
    }
  };
}
