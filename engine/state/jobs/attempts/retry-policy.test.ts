import { expect, test } from "bun:test";
import { SPEC_DEFAULTS } from "../../../model/job-fields/spec-defaults.ts";
import type { RetryPolicy } from "../../../model/job-spec.ts";
import type { AttemptEnd } from "../../../model/jobs/run-facts.ts";
import { TestCluster } from "../../testing/test-cluster.ts";

type End = { readonly end: AttemptEnd; readonly exitCode?: number; readonly signal?: string };

function afterFailure(change: Partial<RetryPolicy>, end: End, number = 1) {
  const cluster = new TestCluster({ nodes: 1 });
  cluster.start(number, { retries: { ...SPEC_DEFAULTS.retries, count: 1, ...change } });
  cluster.report(number, { phase: "exited", exitCode: null, ...end });
  const { state, run } = cluster.job(number);
  return { state, delay: (run?.notBefore ?? cluster.now) - cluster.now };
}

test("a retry waits for its whole backoff, and at most a tenth longer", () => {
  const delays = Array.from(
    { length: 30 },
    (_, at) =>
      afterFailure({ backoffMillis: 10_000 }, { end: "exited", exitCode: 1 }, at + 1).delay,
  );

  expect(Math.min(...delays)).toBeGreaterThanOrEqual(10_000);
  expect(Math.max(...delays)).toBeLessThanOrEqual(11_000);
  expect(new Set(delays).size).toBeGreaterThan(1);
});

test.each<[End, number]>([
  [{ end: "timeout", signal: "SIGTERM" }, 124],
  [{ end: "timeout", exitCode: 0 }, 124],
  [{ end: "oom-killed" }, 137],
  [{ end: "output-limit" }, 137],
  [{ end: "signalled", signal: "SIGKILL" }, 137],
  [{ end: "signalled", signal: "SIGSEGV" }, 139],
  [{ end: "no-image" }, 125],
])("retry rules match %j by the exit code of nl wait, %d", (end, code) => {
  const rules = [{ onExit: [code] }, { notOnExit: [code] }, { onExit: [1] }, { notOnExit: [1] }];

  const states = rules.map((rule) => afterFailure(rule, end).state);

  expect(states).toEqual(["pending", "failed", "failed", "pending"]);
});

test("a job whose artifacts exceed a limit is not retried", () => {
  const cluster = new TestCluster({ nodes: 1 });
  cluster.start(1, { retries: { ...SPEC_DEFAULTS.retries, count: 1 } });
  const detail =
    "the command exited with 0, but its artifacts exceed a limit; artifacts: 1 skipped";

  cluster.report(1, { phase: "exited", end: "exited", exitCode: 1, detail });

  expect(cluster.job(1).state).toBe("failed");
});
