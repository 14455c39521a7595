import { expect, test } from "bun:test";
import type { NodeId } from "../model/ids.ts";
import type { JobSpec } from "../model/job-spec.ts";
import { addTemporaryWorker } from "../state/testing/temporary-worker.ts";
import { job, nodeInfo, TestCluster } from "../state/testing/test-cluster.ts";
import { PLAN_LIMITS, plan } from "./plan.ts";
import { WhyWaiting } from "./why-waiting.ts";

const MINUTE = 60_000;
const NONE = new Set<NodeId>();

/** A server that runs no jobs, and the temporary worker w1. */
function createCluster(timeLeftMillis?: number): TestCluster {
  const cluster = new TestCluster({ nodes: 1 });
  const node = nodeInfo(1, { roles: ["server"] });
  cluster.run({ kind: "register-node", node });
  addTemporaryWorker(cluster, timeLeftMillis);
  return cluster;
}

/** `w1`, or the reason why the first job does not start there. */
function placement({ state: view, now }: TestCluster): string | undefined {
  const input = { view, now, suspects: NONE, lowOnDisk: NONE, unanswering: NONE, inFlight: [] };
  const [assignment] = plan({ ...input, policy: "least-loaded", limits: PLAN_LIMITS }).assignments;
  return assignment?.nodeId ?? new WhyWaiting(input).of(job(1))?.nodes.at(-1)?.reason;
}

const tooLong = (timeout: string) =>
  expect.stringMatching(
    new RegExp(`^is temporary and has 10m.* left, less than .* timeout of ${timeout}`),
  );

test.each<[string, Partial<JobSpec>, unknown]>([
  ["the default timeout", {}, "w1"],
  ["a timeout within the time left", { timeoutMillis: 10 * MINUTE }, "w1"],
  ["a longer timeout", { timeoutMillis: 11 * MINUTE }, tooLong("11m")],
  ["a timeout set to the default value", { explicit: ["timeout"] }, tooLong("1h")],
  ["a label and a longer timeout", { prefer: ["ssd"], timeoutMillis: 11 * MINUTE }, tooLong("11m")],
  ["on_lost: fail", { onLost: "fail" }, "w1"],
  ["on_lost: wait", { onLost: "wait" }, "is temporary, and the job has on_lost: wait"],
  ["a lost_after of 30m", { lostAfterMillis: 30 * MINUTE }, "w1"],
  [
    "a longer lost_after",
    { lostAfterMillis: 30 * MINUTE + 1 },
    "is temporary, and the job has a lost_after over 30m",
  ],
])("a worker with ten minutes left, and a job with %s", (_, spec, expected) => {
  const cluster = createCluster(10 * MINUTE);

  cluster.submit(1, spec);

  expect<unknown>(placement(cluster)).toEqual(expected);
});

test("the summary has the way out", () => {
  const cluster = createCluster();
  cluster.submit(1, { onLost: "wait" });
  const { state: view, now } = cluster;

  const waiting = new WhyWaiting({ view, now, suspects: NONE, lowOnDisk: NONE }).of(job(1));

  expect(waiting?.words).toMatch(/^waits for a node that is not temporary.* --on-lost rerun/);
});

test("the time left shrinks although nothing is written to the log", () => {
  const cluster = createCluster(20 * MINUTE);
  cluster.submit(1, { timeoutMillis: 15 * MINUTE });
  expect(placement(cluster)).toBe("w1");

  cluster.wait(10 * MINUTE);

  expect(placement(cluster)).toEqual(tooLong("15m"));
});

test("a worker without a lifetime accepts any timeout", () => {
  const cluster = createCluster();

  cluster.submit(1, { timeoutMillis: 10_000 * MINUTE });

  expect(placement(cluster)).toBe("w1");
});

test("the cluster's own default timeout does not count", () => {
  const cluster = createCluster(10 * MINUTE);
  cluster.submit(1, { timeoutMillis: 120 * MINUTE });
  expect(placement(cluster)).toEqual(tooLong("2h"));

  cluster.run({ kind: "set-job-defaults", timeoutMillis: 120 * MINUTE });

  expect(placement(cluster)).toBe("w1");
});
