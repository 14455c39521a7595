import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import type { JobSpec } from "../../model/job-spec.ts";
import { overrideLimits } from "../../model/limits.ts";
import { FakeCluster } from "../../replica/testing/fake-cluster.ts";
import type { ClusterView } from "../../state/cluster-state.ts";
import type { CommandBody } from "../../state/command.ts";
import { encodeSpec } from "../../state/jobs/spec-codec.ts";
import { budgetWarnings } from "../../state/memory/budget-text.ts";
import { memoryBudget } from "../../state/memory/memory-budget.ts";
import { job, nodeInfo, specWith } from "../../state/testing/test-cluster.ts";
import { createLeaderDuties } from "../leader-duties.ts";
import { LEADER_DEFAULTS } from "../settings.ts";

const MIB = 1024 ** 2;
/** A server of this size has the smallest budget. */
const SMALL = 100 * MIB;
const AMPLE = 8_192 * MIB;
const SETTLED_MILLIS = 4_000;
/** 14 of these jobs fill nine tenths of the smallest budget. */
const FILLER = "x".repeat(60_000);

let limits: Disposable;
beforeAll(() => {
  limits = overrideLimits({ smallestBudgetBytes: 1_000_000 });
});
afterAll(() => limits[Symbol.dispose]());

const range = (from: number, to: number) =>
  Array.from({ length: to - from + 1 }, (_, i) => from + i);

/** Three servers that run no jobs. A job finishes when it is cancelled. */
class Servers extends FakeCluster {
  constructor(memoryBytes: number) {
    super(3);
    for (const node of this.nodes) this.startDuties(node);
    this.start();
    for (const number of [1, 2, 3]) this.resize(number, memoryBytes);
  }

  startDuties({ replica, nodeId }: FakeCluster["nodes"][number]): void {
    const { clock, timers, random } = this.world;
    createLeaderDuties({
      nodeId,
      version: "test",
      replica,
      clock,
      timers,
      random,
      logger: { log: () => {} },
      notifier: { send: () => {} },
      isDiskLow: () => false,
      results: { read: () => {}, readBlob: () => {} },
      leaderLink: { greet: (_: unknown, done: () => void) => timers.soon(done) },
      settings: { ...LEADER_DEFAULTS, endedMillisMin: 1_000, collectMillis: 500 },
    });
  }

  get view(): ClusterView {
    return this.leader().replica.view;
  }

  get stored(): readonly number[] {
    this.world.advance(SETTLED_MILLIS);
    return [...this.view.jobs.keys()].map(Number);
  }

  run(body: CommandBody): void {
    this.leader().replica.propose({ principal: "user/test", body }, () => {});
    this.world.advance(20);
  }

  resize(number: number, memoryBytes: number): void {
    this.run({ kind: "register-node", node: nodeInfo(number, { roles: ["server"], memoryBytes }) });
  }

  submit(number: number, change: Partial<JobSpec> = {}): void {
    const spec = encodeSpec(specWith({ env: { A: `${number}${FILLER}` }, ...change }));
    this.run({ kind: "submit-jobs", jobs: [{ jobId: job(number), spec }] });
  }

  finish(numbers: readonly number[]): void {
    for (const number of numbers) {
      this.submit(number);
      this.run({ kind: "cancel-job", jobId: job(number) });
    }
  }
}

describe("the memory budget", () => {
  test("deletes the oldest finished jobs on every server, and no more than needed", () => {
    const cluster = new Servers(SMALL);
    cluster.submit(1);

    cluster.finish(range(2, 20));

    expect(cluster.stored).toEqual([1, ...range(8, 20)]);
    expect(cluster.view.expired(job(2))?.rule).toBe("room");
    expect(cluster.nodes.map(({ replica }) => replica.view.jobs.size)).toEqual([14, 14, 14]);
  });

  test("deletes nothing with ample or unknown memory, or for a smaller server until it is confirmed", () => {
    const cluster = new Servers(0);
    cluster.finish(range(1, 20));
    expect([cluster.stored.length, budgetWarnings(cluster.view)]).toEqual([20, []]);
    cluster.resize(1, AMPLE);
    expect([cluster.stored.length, budgetWarnings(cluster.view)]).toEqual([20, []]);

    cluster.resize(2, SMALL);
    expect(cluster.stored).toHaveLength(20);
    expect(budgetWarnings(cluster.view)[0]).toMatch(/server n2.*nl cluster confirm-budget/);
    cluster.run({ kind: "confirm-budget", bytes: memoryBudget(cluster.view)?.bytes ?? 0 });

    expect(cluster.stored).toEqual(range(7, 20));
    expect(budgetWarnings(cluster.view)[0]).toMatch(/uses 8\d%.*deleted early/);
  });

  test("is enforced by the next leader without a confirmation", () => {
    const cluster = new Servers(SMALL);
    cluster.finish(range(1, 14));

    cluster.restart(cluster.leader(), (next) => cluster.startDuties(next));
    cluster.world.advance(SETTLED_MILLIS);
    cluster.finish(range(15, 20));

    expect(cluster.stored).toEqual(range(7, 20));
  });

  test("spares the input of an unfinished job", () => {
    const cluster = new Servers(SMALL);
    cluster.submit(1, { artifacts: ["*"] });
    cluster.submit(2, { after: [{ job: job(1), when: "any" }] });
    cluster.run({ kind: "cancel-job", jobId: job(1) });

    cluster.finish(range(3, 20));

    expect(cluster.stored).toEqual([1, 2, ...range(9, 20)]);
  });

  test("needs no new confirmation after a budget that was larger for a moment, as in a reboot", () => {
    const cluster = new Servers(SMALL);
    cluster.finish(range(1, 14));
    for (const number of [1, 2, 3]) cluster.resize(number, AMPLE);
    cluster.finish([15]);

    cluster.resize(3, SMALL);

    expect(cluster.stored).toEqual(range(2, 15));
  });

  test("needs a new confirmation if the servers grow and then shrink again", () => {
    const cluster = new Servers(SMALL);
    cluster.finish(range(1, 5));
    for (const number of [1, 2, 3]) cluster.resize(number, AMPLE);
    cluster.finish(range(6, 20));

    cluster.resize(3, SMALL);

    expect(cluster.stored).toHaveLength(20);
  });
});
