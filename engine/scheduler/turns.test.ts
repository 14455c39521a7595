import { expect, test } from "bun:test";
import { attemptId, type JobId } from "../model/ids.ts";
import type { JobSpec } from "../model/job-spec.ts";
import { slotKeyOf } from "../state/jobs/attempts/assigned-ahead.ts";
import { encodeSpec } from "../state/jobs/spec-codec.ts";
import { job, node, nodeInfo, specWith, TestCluster } from "../state/testing/test-cluster.ts";
import { PLAN_LIMITS, plan } from "./plan.ts";
import { WhyWaiting } from "./why-waiting.ts";

const HEALTHY = { suspects: new Set([]), lowOnDisk: new Set([]) };
const ARRAY = { count: 1_000, items: [], only: [], maxParallel: 0 };

/** Jobs are named by their number, and elements by that of their array. */
class Cluster extends TestCluster {
  readonly #live: JobId[] = [];

  constructor(...nodes: Parameters<typeof nodeInfo>[1][]) {
    super({ nodes: nodes.length });
    for (const [at, change] of nodes.entries()) {
      const info = nodeInfo(at + 1, { ...change });
      this.run({ kind: "register-node", node: info });
    }
  }

  /** With `isShort`, the first live job is taken as typical of many that have just ended. */
  schedule(isShort = false): number[] {
    const typical = this.#live.flatMap((id) => this.state.jobs.get(id) ?? []).slice(0, 1);
    const keys = new Map(typical.map((one) => [slotKeyOf(one, 1) ?? "", 4]));
    const { assignments } = plan({
      ...HEALTHY,
      view: this.state,
      now: this.now,
      unanswering: new Set(),
      inFlight: [],
      turnover: { windowMillis: 1_000, counts: new Map(isShort ? [[node(1), keys]] : []) },
      policy: "least-loaded",
      limits: PLAN_LIMITS,
    });
    this.run({ kind: "assign-attempts", assignments });
    const ids = assignments.map(({ jobId }) => jobId);
    this.#live.push(...ids);
    return ids.map((id) => Number(this.state.jobs.get(id)?.links?.array || id));
  }

  /** Repeatedly finishes the oldest job and plans. */
  cycle(count: number, isShort = false): number[] {
    return Array.from({ length: count }, () => {
      const attempt = this.state.attempt(attemptId(this.#live.shift() ?? job(0), 1));
      if (attempt !== undefined) this.reportAttempt(attempt, { end: "exited", exitCode: 0 });
      this.wait(300);
      return this.schedule(isShort);
    }).flat();
  }
}

test("an array and its owner's later jobs alternate, even in a single slot", () => {
  const cluster = new Cluster({ slots: 1 });
  cluster.submit(1, { array: ARRAY });
  cluster.schedule();
  for (const number of [2, 3, 4]) cluster.submit(number);

  expect(cluster.cycle(7)).toEqual([2, 1, 3, 1, 4, 1, 1]);
});

test("arrays take turns with each other and with earlier jobs, also within one plan", () => {
  const cluster = new Cluster({ slots: 8, cpuMillis: 64_000 });
  for (const number of [1, 2, 3, 4]) cluster.submit(number);
  for (const number of [5, 6]) cluster.submit(number, { array: ARRAY });

  expect(cluster.schedule()).toEqual([1, 5, 6, 2, 5, 6, 3, 5]);
});

test("another user's job, a lower priority and a job that fits no node get no turn", () => {
  const cluster = new Cluster({ slots: 1 });
  cluster.submit(1, { array: ARRAY });
  const jobs = [{ jobId: job(2), spec: encodeSpec(specWith()) }];
  cluster.change({ kind: "submit-jobs", jobs }, { principal: "user/bob" });
  cluster.submit(3, { priority: 49 });
  cluster.submit(4, { require: ["absent"] });
  cluster.submit(5);

  expect(cluster.cycle(4)).toEqual([1, 5, 1, 1]);
});

test("an array that is assigned ahead gives up a slot for its owner's job", () => {
  const cluster = new Cluster({ slots: 1 });
  cluster.submit(1, { array: ARRAY });
  cluster.schedule();
  expect(cluster.schedule(true)).toEqual([1, 1]);
  cluster.submit(2);

  expect(cluster.cycle(12, true)).toContain(2);
});

const onMachine = (machine: string, slots: number) => ({
  slots,
  cpuMillis: 64_000,
  drivers: ["plain"],
  labels: { "nl.host": machine, "nl.account/user/alice": "", "nl.shared//data": "" },
});

const hereMap = (change: object = {}): Partial<JobSpec> => ({
  here: "/data",
  array: { ...ARRAY, placeholders: true, ...change },
});

test.each([
  ["a map with here", hereMap(), 4 + 2],
  ["a script with here", hereMap({ placeholders: false, columns: 1 }), 4 + 2],
  ["a map with here and max_parallel", hereMap({ maxParallel: 9 }), 9],
  ["another array with here", hereMap({ placeholders: false }), 13],
])("on nodes that share a machine, %s gets its number of slots", (_, spec, slots) => {
  const nodes = [onMachine("a", 4), onMachine("a", 4), onMachine("a", 3), onMachine("b", 2)];
  const cluster = new Cluster(...nodes);
  cluster.submit(1, spec);

  expect([cluster.schedule().length, cluster.cycle(1).length]).toEqual([slots, 1]);
});

test("an element that waits although a node has a free slot is explained", () => {
  const cluster = new Cluster(onMachine("a", 1), onMachine("a", 1));
  cluster.submit(1, hereMap());
  cluster.schedule();

  const why = new WhyWaiting({ ...HEALTHY, view: cluster.state, now: cluster.now });

  const [waiting] = cluster.state.pending();
  expect(why.inWords(waiting?.id ?? job(0))).toContain("all slots of its machines (1)");
});
