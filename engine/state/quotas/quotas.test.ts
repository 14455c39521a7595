import { describe, expect, test } from "bun:test";
import type { UnixMillis } from "../../model/ids.ts";
import { encodeSpec } from "../jobs/spec-codec.ts";
import { job, specWith, TestCluster } from "../testing/test-cluster.ts";
import { LABEL_USAGE, USAGE } from "./usage.ts";

const HOUR = 3_600_000;
const cluster = (): TestCluster => new TestCluster({ nodes: 1 });
const quota = (one: TestCluster, user: string, limits: { jobs?: number; running?: number }) =>
  one.run({ kind: "set-quota", user, running: 0, jobs: 0, share: 0, ...limits });

describe("usage", () => {
  test("sums a day's attempts by user and by label", () => {
    const one = cluster();
    const resources = { cpuMillis: 2_000, memoryBytes: 512 * 1024 ** 2, pids: 1 };
    for (const [number, exitCode] of [[1, 0] as const, [2, 1] as const]) {
      one.start(number, { resources, labels: { team: "finance" } });
      const { startedAt } = one.newest(number);
      const finishedAt = ((startedAt ?? 0) + HOUR) as UnixMillis;
      one.report(number, { end: "exited", exitCode, startedAt, finishedAt });
    }
    const had = {
      attempts: 2,
      failures: 1,
      millis: 2 * HOUR,
      coreMillis: 4 * HOUR,
      mebibyteSeconds: 2 * 3_600 * 512,
      usedCoreMillis: 0,
      cpuMeasuredAttempts: 0,
      peakMebibyteSeconds: 0,
      memoryMeasuredAttempts: 0,
    };

    expect([...one.state.records(USAGE).values()]).toEqual([{ id: "0 user/alice", ...had }]);
    expect([...one.state.records(LABEL_USAGE).values()]).toEqual([
      { id: "0 team=finance", ...had },
    ]);
  });

  test("records measured use", () => {
    const one = new TestCluster({ nodes: 1 });
    one.start(1);
    one.start(2);
    one.wait(HOUR);

    one.report(1, { end: "exited", exitCode: 0, cpuTimeMillis: 900, peakMemoryBytes: 1024 ** 2 });
    one.finish(2, 0);

    expect([one.newest(1).cpuTimeMillis, one.newest(2).cpuTimeMillis]).toEqual([900, null]);
    expect([...one.state.records(USAGE).values()]).toMatchObject([
      { attempts: 2, usedCoreMillis: 900, cpuMeasuredAttempts: 1, peakMebibyteSeconds: 3_600 },
    ]);
  });

  test("is not counted twice when a lost node reports a late result", () => {
    const one = cluster();
    one.start(1);
    const { startedAt } = one.newest(1);
    one.wait(HOUR);
    one.mark(1, "lost");
    one.report(1, { end: "exited", exitCode: 0, startedAt, finishedAt: one.now });

    expect(one.job(1).state).toBe("completed");
    expect([...one.state.records(USAGE).values()]).toMatchObject([{ attempts: 1, millis: HOUR }]);
  });
});

describe("quotas", () => {
  test("report whether a quota already existed", () => {
    const one = cluster();

    expect(quota(one, "alice", { jobs: 2 })).toMatchObject({ existed: false });
    expect(quota(one, "alice", { jobs: 3 })).toMatchObject({ existed: true });
  });

  test("reject a job above the limit, and admit the next when one has finished", () => {
    const one = cluster();
    quota(one, "*", { jobs: 2 });
    one.submit(1);
    one.submit(2);

    expect(one.submit(3)).toEqual({
      kind: "refused",
      rejection: { kind: "over-quota", principal: "user/alice", limit: 2 },
    });
    expect(one.submit(2)).toMatchObject({ existed: true });
    one.cancel(1);
    expect(one.submit(3).kind).toBe("ok");
  });

  test("for a user override the default, and are removed separately", () => {
    const one = cluster();
    quota(one, "*", { jobs: 1 });
    quota(one, "alice", { jobs: 2 });
    one.submit(1);
    const spec = encodeSpec(specWith());
    const others = (number: number) =>
      one.change(
        { kind: "submit-jobs", jobs: [{ jobId: job(number), spec }] },
        { principal: "user/bob" },
      ).outcomes[0]?.kind;

    expect(one.submit(2).kind).toBe("ok");
    expect([others(3), others(4)]).toEqual(["ok", "refused"]);
    quota(one, "alice", {});
    expect(one.submit(5).kind).toBe("refused");
  });

  test("count an array as one job, and its running elements individually", () => {
    const one = cluster();
    one.submit(1, { array: { count: 50, maxParallel: 0, items: [], only: [] } });

    expect(one.state.owners.of("user/alice")).toEqual({ live: 1, running: 0 });
  });

  test("count running and pending jobs separately", () => {
    const one = cluster();
    one.start(1);
    one.submit(2);
    expect(one.state.owners.of("user/alice")).toEqual({ live: 2, running: 1 });

    one.finish(1, 0);
    one.cancel(2);

    expect(one.state.owners.of("user/alice")).toEqual({ live: 0, running: 0 });
  });
});
