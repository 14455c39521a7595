import { describe, expect, test } from "bun:test";
import type { JobId } from "../model/ids.ts";
import { FakeCluster } from "../replica/testing/fake-cluster.ts";
import { encodeSpec } from "../state/jobs/spec-codec.ts";
import { job, nodeInfo, specWith } from "../state/testing/test-cluster.ts";
import { createLeaderDuties } from "./leader-duties.ts";
import { LEADER_DEFAULTS, type LeaderSettings } from "./settings.ts";

const MINUTE = 60_000;

/** Three servers whose jobs finish as soon as they are cancelled. */
class OldCluster extends FakeCluster {
  constructor(settings: Partial<LeaderSettings>) {
    super(3);
    const { clock, timers, random } = this.world;
    for (const { replica, nodeId } of this.nodes) {
      const platform = { clock, timers, random, logger: { log: () => {} } };
      const options = {
        nodeId,
        version: "test",
        replica,
        ...platform,
        notifier: { send: () => {} },
        isDiskLow: () => false,
        results: { read: () => {}, readBlob: () => {} },
      };
      const leaderLink = { greet: (_: unknown, done: () => void) => timers.soon(done) };
      createLeaderDuties({ ...options, leaderLink, settings: { ...LEADER_DEFAULTS, ...settings } });
    }
    this.start();
    for (const number of [1, 2, 3]) {
      const node = nodeInfo(number, { roles: ["server"] });
      this.run({ kind: "register-node", node });
    }
    this.world.advance(20);
  }

  run(body: Parameters<FakeCluster["nodes"][0]["replica"]["propose"]>[0]["body"]): void {
    this.leader().replica.propose({ principal: "user/test", body }, () => {});
    this.world.advance(5);
  }

  submit(...numbers: readonly number[]): void {
    const spec = encodeSpec(specWith());
    const jobs = numbers.map((number) => ({ jobId: job(number), spec }));
    this.run({ kind: "submit-jobs", jobs });
  }

  end(...numbers: readonly number[]): void {
    for (const number of numbers) this.run({ kind: "cancel-job", jobId: job(number) });
  }

  get known(): readonly JobId[] {
    return [...this.leader().replica.view.jobs.keys()];
  }

  /** Why a job was deleted. */
  ruleOf(number: number): string | undefined {
    return this.leader().replica.view.expired(job(number))?.rule;
  }
}

describe("finished jobs", () => {
  test("are deleted on every node when they expire; others are kept", () => {
    const cluster = new OldCluster({ jobsKeptMillis: 10 * MINUTE });
    cluster.submit(1, 2, 3);
    cluster.end(1);
    cluster.world.advance(5 * MINUTE);
    cluster.end(2);

    cluster.world.advance(4 * MINUTE);
    expect(cluster.known).toEqual([1, 2, 3].map(job));
    cluster.world.advance(2 * MINUTE);

    for (const { replica } of cluster.nodes) {
      expect([...replica.view.jobs.keys()]).toEqual([2, 3].map(job));
    }
    expect(cluster.ruleOf(1)).toBe("age");
  });

  test("are deleted even behind thousands that are kept as inputs of another job", () => {
    const cluster = new OldCluster({ jobsKeptMillis: MINUTE });
    cluster.submit(1, 2);
    cluster.end(1);
    const kept = Array.from({ length: 2_000 }, (_, i) => job(i + 10));
    const never = specWith({ after: [{ job: job(1), when: "success" }], artifacts: ["*"] });
    const spec = encodeSpec(never);
    cluster.run({ kind: "submit-jobs", jobs: kept.map((jobId) => ({ jobId, spec })) });
    const after = kept.map((id) => ({ job: id, when: "any" as const }));
    cluster.run({
      kind: "submit-jobs",
      jobs: [{ jobId: job(3), spec: encodeSpec(specWith({ after })) }],
    });
    cluster.end(2);

    cluster.world.advance(6 * MINUTE);

    expect(cluster.known).toEqual([...kept, job(3)]);
  });

  test("are deleted when there are too many, but not before the minimum retention time", () => {
    const cluster = new OldCluster({ finishedMax: 2 });
    cluster.submit(1, 2, 3, 4, 5);
    cluster.end(4, 3, 2, 1);

    cluster.world.advance(1.9 * MINUTE);
    expect(cluster.known).toHaveLength(5);
    cluster.world.advance(3 * MINUTE);

    expect(cluster.known).toEqual([1, 2, 5].map(job));
    expect(cluster.ruleOf(4)).toBe("room");
  });

  test("are deleted to make space for pending jobs", () => {
    const cluster = new OldCluster({ jobsMax: 3 });
    cluster.submit(1, 2, 3, 4);
    cluster.end(1, 2);

    cluster.world.advance(5 * MINUTE);

    expect(cluster.known).toEqual([2, 3, 4].map(job));
  });

  test("are kept while all clocks disagree, and deleted once a majority agrees", () => {
    const cluster = new OldCluster({ jobsKeptMillis: MINUTE });
    cluster.submit(1);
    cluster.end(1);

    for (const node of cluster.nodes)
      cluster.network.aheadMillis.set(node.peerId, (node.peerId - 1) * 20 * MINUTE);
    cluster.world.advance(6 * MINUTE);
    expect(cluster.known).toEqual([job(1)]);
    for (const { peerId } of cluster.nodes.slice(0, 2)) cluster.network.aheadMillis.delete(peerId);
    cluster.world.advance(2 * MINUTE);

    expect(cluster.known).toEqual([]);
  });
});
