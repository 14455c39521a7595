import { expect, test } from "bun:test";
import { seeded } from "../../../tests/support/seeded.ts";
import { SLURM_ID_MAX, slurmJobId, type UnixMillis } from "../../model/ids.ts";
import { encodeSpec } from "../jobs/spec-codec.ts";
import { restoreState } from "../snapshot/restore-state.ts";
import { job, nodeInfo, specWith, TestCluster } from "../testing/test-cluster.ts";
import { LATEST_RESERVATION, SLURM_IDS } from "./slurm-ids.ts";

const MINUTE_AFTER_EPOCH = Date.parse("2026-01-01T00:01:00Z") as UnixMillis;

function newCluster(): TestCluster {
  const cluster = new TestCluster({ nodes: 1 });
  cluster.now = MINUTE_AFTER_EPOCH;
  return cluster;
}

function reserve(cluster: TestCluster, count: number): number {
  cluster.run({ kind: "reserve-slurm-ids", count });
  return cluster.state.records(SLURM_IDS).get(LATEST_RESERVATION)?.first ?? 0;
}

test("reserves consecutive ids, which keep up with the clock", () => {
  const cluster = newCluster();

  const atOnce = [reserve(cluster, 1), reserve(cluster, 10), reserve(cluster, 1)];
  cluster.wait(3_600_000);

  expect([...atOnce, reserve(cluster, 1)]).toEqual([60, 61, 71, 3_660]);
});

test("a restored cluster skips the ids that were reserved after its backup", () => {
  const [saved, lost] = [newCluster(), newCluster()];
  for (const cluster of [saved, lost]) reserve(cluster, 1);
  const lastLost = reserve(lost, 100_001) + 100_000;
  const members = [nodeInfo(2)];
  const bootstrap = { clusterId: "c2", clusterName: "test", at: saved.now, members };
  const restored = new TestCluster({ state: restoreState(saved.state, bootstrap) });
  restored.now = saved.now;

  const first = reserve(restored, 1);

  expect(first).toBeGreaterThan(lastLost);
  expect(reserve(restored, 1)).toBe(first + 1);
});

test("ids wrap around within 31 bits", () => {
  const cluster = newCluster();
  reserve(cluster, SLURM_ID_MAX - 100);

  expect(reserve(cluster, 100)).toBe(60);
});

test.each([
  ["a Slurm id", 66, (cluster: TestCluster) => slurmJobId(reserve(cluster, 101))],
  ["another id", 2, () => job(7)],
])("an array with %s and max_parallel 2 creates %d elements", (_, created, newId) => {
  const cluster = newCluster();
  const jobId = newId(cluster);
  const spec = encodeSpec(specWith({ array: { count: 100, maxParallel: 2, items: [], only: [] } }));

  cluster.run({ kind: "submit-jobs", jobs: [{ jobId, spec }] });

  expect(cluster.state.jobs.get(jobId)?.links?.elements?.created).toBe(created);
});

function submitAs(cluster: TestCluster, principal: string, id: number, elements = 0): string {
  const array = elements === 0 ? null : { count: elements, maxParallel: 0, items: [], only: [] };
  const jobs = [{ jobId: slurmJobId(id), spec: encodeSpec(specWith({ array })) }];
  const [outcome] = cluster.change({ kind: "submit-jobs", jobs }, { principal }).outcomes;
  return outcome?.kind === "refused" ? outcome.rejection.kind : `${outcome?.kind}`;
}

test.each([
  ["its first id", "user/alice", 0, 3, "ok"],
  ["the first id of another user", "user/bob", 0, 0, "unreserved-id"],
  ["the id of an element", "user/alice", 1, 0, "unreserved-id"],
  ["an id that is not reserved yet", "user/alice", 100, 0, "unreserved-id"],
  ["an array that exceeds it", "user/alice", 0, 4, "unreserved-id"],
])("a reservation decides about %s", (_, principal, offset, elements, expected) => {
  const cluster = newCluster();
  const first = reserve(cluster, 4);
  reserve(cluster, 1);

  expect(submitAs(cluster, principal, first + offset, elements)).toBe(expected);
});

test.each([1, 2, 3, 4, 5])("no Slurm id is used twice or by another user, seed %d", (seed) => {
  const draw = seeded(seed);
  const cluster = newCluster();
  const reservations: { principal: string; first: number; count: number }[] = [];
  const used: number[] = [];

  for (let step = 0; step < 200; step++) {
    const principal = `user/u${draw(2)}`;
    const target = reservations.at(-1 - draw(3));
    if (target === undefined || draw(4) === 0) {
      const count = 1 + draw(4);
      cluster.wait(draw(3_000));
      cluster.change({ kind: "reserve-slurm-ids", count }, { principal });
      const first = cluster.state.records(SLURM_IDS).get(LATEST_RESERVATION)?.first ?? 0;
      reservations.push({ principal, first, count });
      continue;
    }
    const [id, elements] = [target.first + draw(2), draw(4)];
    if (cluster.state.jobs.has(slurmJobId(id))) continue;
    const isOwn = reservations.some(
      (one) => one.principal === principal && one.first === id && elements < one.count,
    );
    expect(submitAs(cluster, principal, id, elements)).toBe(isOwn ? "ok" : "unreserved-id");
    if (isOwn) used.push(...Array.from({ length: 1 + elements }, (_, at) => id + at));
  }

  expect(used.length).toBeGreaterThan(10);
  expect(new Set(used).size).toBe(used.length);
});

test("a step of a flow cannot have an unreserved id", () => {
  const jobs = [{ name: "a", jobId: slurmJobId(7), spec: encodeSpec(specWith({})) }];

  const outcome = newCluster().run({
    kind: "submit-flow",
    flow: { flowId: job(1), name: "", jobs },
    mayUseAll: false,
  });

  expect(outcome).toMatchObject({ rejection: { kind: "unreserved-id" } });
});
