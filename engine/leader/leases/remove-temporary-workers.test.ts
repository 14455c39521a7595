import { expect, test } from "bun:test";
import { noChanges } from "../../model/blobs/blob-sync.ts";
import type { NodeId } from "../../model/ids.ts";
import type { CommandBody } from "../../state/command.ts";
import { encodeSpec } from "../../state/jobs/spec-codec.ts";
import { blobId } from "../../state/testing/stored-data.ts";
import { joinCommands, workerInfo } from "../../state/testing/temporary-worker.ts";
import { job, reportOf, specWith } from "../../state/testing/test-cluster.ts";
import { LedCluster, registration } from "../testing/led-cluster.ts";

const MINUTE = 60_000;

/** One server that runs no jobs, with the temporary worker w1 and the permanent worker w2. */
class Workers extends LedCluster {
  constructor() {
    super(1);
    this.run({
      kind: "register-node",
      node: { ...registration("n1"), roles: ["server"] },
    });
    this.run(...joinCommands("one"), { kind: "register-node", node: workerInfo("w1", "one") });
    this.run(...joinCommands("two", { temporary: false }));
    this.run({ kind: "register-node", node: workerInfo("w2", "two", { slots: 0 }) });
  }

  get view() {
    return this.leading().node.replica.view;
  }

  get nodeIds(): readonly string[] {
    return [...this.view.nodes.keys()];
  }

  run(...bodies: readonly CommandBody[]): void {
    for (const body of bodies) {
      this.leading().node.replica.propose({ principal: "user/admin", body }, () => {});
      this.world.advance(200);
    }
  }

  requestLeave(nodeId: string): void {
    const load = { memoryUsedBytes: 0, cpuUsedMillis: 0, lowDisk: false };
    const agent = { ...load, version: "", waitMillis: 0, queued: [], leaveWithinMillis: MINUTE };
    this.leading().duties.holdTasks({ nodeId: nodeId as NodeId, tasks: [], agent }, () => {});
    this.world.advance(500);
  }
}

test("only a temporary worker can request its own removal, and the leader then forgets it", () => {
  const cluster = new Workers();

  cluster.requestLeave("w1");
  cluster.requestLeave("w2");

  expect(cluster.nodeIds).toEqual(["n1", "w2"]);
  expect(
    cluster
      .leading()
      .duties.contacts()
      .has("w1" as NodeId),
  ).toBe(false);
});

test("after an hour, lost temporary workers are removed, also one that never started", () => {
  const cluster = new Workers();
  cluster.run(...joinCommands("three"));

  cluster.world.advance(60 * MINUTE);
  expect(cluster.nodeIds).toEqual(["n1", "w1", "w2", "w3"]);

  cluster.world.advance(MINUTE);
  expect(cluster.nodeIds).toEqual(["n1", "w2"]);
});

test("a worker that is lost while it leaves does not fail a job that outlives the lease", () => {
  const cluster = new Workers();
  const spec = encodeSpec(specWith({ lostAfterMillis: MINUTE }));
  cluster.run({ kind: "submit-jobs", jobs: [{ jobId: job(1), spec }] });
  const [attempt] = cluster.view.attemptsOf(job(1));
  if (attempt === undefined) throw new Error("the job has no attempt");
  cluster.run({ kind: "report-attempts", reports: [reportOf(attempt, { phase: "running" })] });

  cluster.requestLeave("w1");
  cluster.world.advance(2 * MINUTE);

  expect(cluster.nodeIds).toEqual(["n1", "w2"]);
  expect(cluster.view.jobs.get(job(1))?.state).toBe("pending");
});

test("a worker stays until a server can take its data", () => {
  const cluster = new Workers();
  const [n1, w1] = ["n1" as NodeId, "w1" as NodeId];
  cluster.run({ kind: "submit-jobs", jobs: [{ jobId: job(1), spec: encodeSpec(specWith({})) }] });
  const attempt = cluster.view.attemptsOf(job(1))[0] ?? expect.unreachable();
  const blobs = [{ id: blobId(1), sizeBytes: 10, content: "output" } as const];
  cluster.run(
    { kind: "report-attempts", reports: [reportOf(attempt, { end: "exited", exitCode: 0 })] },
    { kind: "record-blobs", ...noChanges(w1), sealed: [{ attemptId: attempt.id, blobs }] },
    { kind: "drain-node", nodeId: n1, deadlineMillis: MINUTE, message: "" },
  );

  for (let beat = 0; beat < 6; beat++) cluster.requestLeave("w1");
  expect(cluster.nodeIds).toContain("w1");
  expect(cluster.logged.filter((line) => line.startsWith("warn no server"))).toHaveLength(1);

  cluster.run(
    { kind: "undrain-node", nodeId: n1 },
    { kind: "record-blobs", ...noChanges(n1), added: [blobId(1)] },
  );
  for (let beat = 0; beat < 6; beat++) cluster.requestLeave("w1");
  expect(cluster.nodeIds).not.toContain("w1");
});
