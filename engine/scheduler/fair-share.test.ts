import { describe, expect, test } from "bun:test";
import { encodeSpec } from "../state/jobs/spec-codec.ts";
import { job, specWith, TestCluster } from "../state/testing/test-cluster.ts";
import { PLAN_LIMITS, plan } from "./plan.ts";
import { WhyWaiting } from "./why-waiting.ts";

const NOBODY: ReadonlySet<never> = new Set();

/** Two nodes with four slots each, for counting the jobs that a plan starts per owner. */
class Shared extends TestCluster {
  #count = 0;

  constructor() {
    super({ nodes: 2 });
  }

  submitAs(
    user: string,
    count: number,
    labels: Readonly<Record<string, string>> = {},
    cpuMillis = 100,
  ): void {
    const resources = { cpuMillis, memoryBytes: 1, pids: 1 };
    const spec = encodeSpec(specWith({ resources, labels }));
    const jobs = Array.from({ length: count }, () => {
      this.#count += 1;
      return { jobId: job(this.#count), spec };
    });
    this.change({ kind: "submit-jobs", jobs }, { principal: `user/${user}` });
  }

  quota(user: string, limits: { running?: number; share?: number }): void {
    this.run({ kind: "set-quota", user, running: 0, jobs: 0, share: 0, ...limits });
  }

  /** By user, after the plan was carried out. */
  startJobs(): Readonly<Record<string, number>> {
    const nobody = { suspects: NOBODY, unanswering: NOBODY, lowOnDisk: NOBODY, inFlight: [] };
    const { assignments } = plan({
      view: this.state,
      now: this.now,
      ...nobody,
      policy: "least-loaded",
      limits: PLAN_LIMITS,
    });
    const started: Record<string, number> = {};
    for (const { jobId } of assignments) {
      const user = this.state.jobs.get(jobId)?.principal.slice("user/".length) ?? "";
      started[user] = (started[user] ?? 0) + 1;
    }
    this.change({ kind: "assign-attempts", assignments });
    return started;
  }
}

describe("quotas", () => {
  test("hold back only that user's excess jobs", () => {
    const cluster = new Shared();
    cluster.quota("alice", { running: 3 });
    cluster.submitAs("alice", 10);
    cluster.submitAs("bob", 2);

    expect(cluster.startJobs()).toEqual({ alice: 3, bob: 2 });
    expect(cluster.startJobs()).toEqual({});
    const why = new WhyWaiting({
      view: cluster.state,
      now: cluster.now,
      suspects: NOBODY,
      lowOnDisk: NOBODY,
    });
    expect(why.inWords(job(10))).toBe("alice has reached the quota of 3 running jobs");
  });
});

test("a project has one quota, regardless of the submitter", () => {
  const cluster = new Shared();
  cluster.quota("project=web", { running: 3 });
  cluster.submitAs("alice", 2, { project: "web" });
  cluster.submitAs("bob", 4, { project: "web" });
  cluster.submitAs("bob", 2, { project: "data" });

  expect(cluster.startJobs()).toEqual({ alice: 2, bob: 3 });
});

describe("shares", () => {
  test("leave capacity for a user queued behind another's ten thousand jobs", () => {
    const cluster = new Shared();
    cluster.quota("*", { share: 1 });
    cluster.submitAs("alice", 10_000);
    cluster.submitAs("bob", 10);

    expect(cluster.startJobs()).toEqual({ alice: 4, bob: 4 });
  });

  test("also apply when cpu, not slots, is scarce", () => {
    const cluster = new Shared();
    cluster.quota("*", { share: 1 });
    cluster.submitAs("alice", 100, {}, 2_000);
    const before = cluster.startJobs();
    cluster.submitAs("bob", 10, {}, 2_000);

    cluster.finish(1, 0);
    cluster.finish(2, 0);

    expect([before, cluster.startJobs()]).toEqual([{ alice: 4 }, { bob: 2 }]);
  });

  test("have the configured size, and unused capacity is available to all", () => {
    const cluster = new Shared();
    cluster.quota("*", { share: 1 });
    cluster.quota("bob", { share: 3 });
    cluster.submitAs("alice", 100);
    cluster.submitAs("bob", 5);

    expect(cluster.startJobs()).toEqual({ alice: 3, bob: 5 });
  });

  test("are off by default, so submission order applies", () => {
    const cluster = new Shared();
    cluster.submitAs("alice", 100);
    cluster.submitAs("bob", 5);

    expect(cluster.startJobs()).toEqual({ alice: 8 });
  });
});
