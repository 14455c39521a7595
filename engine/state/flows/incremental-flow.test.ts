import { expect, spyOn, test } from "bun:test";
import * as fc from "fast-check";
import { runsTier } from "../../../tests/support/tier.ts";
import { WHENS } from "../../model/job-spec.ts";
import { decodeState } from "../snapshot/state-loader.ts";
import { encodeState } from "../snapshot/state-walk.ts";
import { job, reportOf, TestCluster } from "../testing/test-cluster.ts";
import { submitSteps, type TestFlow, type TestSteps } from "../testing/test-flow.ts";
import { RUNNING_FLOW } from "./flow.ts";

const STEPS_MAX = 10;

const randomSteps = fc
  .tuple(
    fc.array(
      fc.record({
        whens: fc.array(fc.constantFrom(null, null, null, null, "not_failed" as const, ...WHENS), {
          minLength: STEPS_MAX,
        }),
        allowFailure: fc.boolean(),
      }),
      { minLength: 2, maxLength: STEPS_MAX, size: "max" },
    ),
    fc.nat(2),
  )
  .map(([drawn, finallyCount]): TestSteps => {
    const steps = drawn.map(({ whens, allowFailure }, i) => {
      const after = whens.slice(0, i).flatMap((when, k) => (when ? { job: `s${k}`, when } : []));
      const isFinally = i > 0 && i >= drawn.length - finallyCount;
      return [`s${i}`, { after, allowFailure, isFinally }];
    });
    return Object.fromEntries(steps);
  });

/** A step to cancel, and the exit codes of the first queued steps, which end in one entry. */
type Round = { readonly cancelled: number; readonly exitCodes: readonly number[] };

const randomRounds = fc.array(
  fc.record({
    cancelled: fc.nat(4 * STEPS_MAX),
    exitCodes: fc.array(fc.constantFrom(0, 0, 1), { minLength: 1, maxLength: 3 }),
  }),
  { minLength: STEPS_MAX, maxLength: STEPS_MAX },
);

function play(steps: TestSteps, rounds: readonly Round[], isIncremental?: true): unknown[] {
  const cluster = new TestCluster({ nodes: 1 });
  const flow = submitSteps(cluster, job(1), steps);
  expect(flow.record.isIncremental).toBe(true);
  cluster.state.table(RUNNING_FLOW).put({ ...flow.record, isIncremental });
  const names = Object.keys(steps);
  return rounds.map(({ cancelled, exitCodes }) => {
    if (cancelled < names.length) flow.cancel(`s${cancelled}`);
    const queued = names.filter((name) => flow.job(name).reason === "queued");
    const reports = queued.slice(0, exitCodes.length).flatMap((name, i) => {
      flow.start(name);
      const how = { end: "exited", exitCode: exitCodes[i] ?? 0 } as const;
      return cluster.state.attemptsOf(flow.idOf(name)).map((attempt) => reportOf(attempt, how));
    });
    cluster.run({ kind: "report-attempts", reports });
    return [flow.record.progress, flow.words, names.map((name) => flow.job(name).run?.detail)];
  });
}

function startChain(length: number): { readonly cluster: TestCluster; readonly flow: TestFlow } {
  const cluster = new TestCluster({ nodes: 1 });
  const steps = Array.from({ length }, (_, i) => [
    `s${i}`,
    { after: i === 0 ? [] : [{ job: `s${i - 1}`, when: "success" }] },
  ]);
  return { cluster, flow: submitSteps(cluster, job(1), Object.fromEntries(steps)) };
}

test("visiting the dependents decides every step as a pass over the whole flow does", async () => {
  const property = fc.property(randomSteps, randomRounds, (steps, rounds) => {
    const whole = play(steps, rounds);

    expect(play(steps, rounds, true)).toEqual(whole);
  });

  await fc.assert(property, { seed: 1, numRuns: runsTier("ci") ? 400 : 20 });
});

test("a finished step reads as many jobs in a long chain as in a short one", () => {
  const [short, long] = [5, 100].map((length) => {
    const { cluster, flow } = startChain(length);
    const reads = spyOn(cluster.state.jobs, "get");
    flow.finish("s0", 0);
    return reads.mock.calls.length;
  });

  expect(long).toBe(short);
});

test("the hash of a running flow covers its statuses and its graph, and survives a snapshot", () => {
  const { cluster, flow } = startChain(3);
  flow.finish("s0", 0);
  const { record } = flow;
  const hashWith = (change: object): string => {
    const steps = record.progress?.steps.map((step, i) =>
      i === 2 ? { ...step, ...change } : step,
    );
    const progress = record.progress && steps ? { ...record.progress, steps } : null;
    cluster.state.table(RUNNING_FLOW).put({ ...record, jobs: [...record.jobs], progress });
    return cluster.state.stateHash();
  };
  const hash = cluster.state.stateHash();

  const loaded = decodeState(encodeState(cluster.state));

  expect(loaded.ok && loaded.value.stateHash()).toBe(hash);
  expect(hashWith({})).toBe(hash);
  expect(hashWith({ status: "released" })).not.toBe(hash);
  expect(hashWith({ allowFailure: true })).not.toBe(hash);
});
