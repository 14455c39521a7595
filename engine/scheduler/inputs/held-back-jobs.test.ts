import { beforeEach, expect, test } from "bun:test";
import type { NodeId } from "../../model/ids.ts";
import { slotKeyOf } from "../../state/jobs/attempts/assigned-ahead.ts";
import { encodeSpec } from "../../state/jobs/spec-codec.ts";
import { MIB, StoredData } from "../../state/testing/stored-data.ts";
import { job, node, specWith } from "../../state/testing/test-cluster.ts";
import { PLAN_LIMITS, type PlanInput, plan } from "../plan.ts";
import { WhyWaiting } from "../why-waiting.ts";

const NO_NODES: ReadonlySet<NodeId> = new Set();

/** The files of bob's job 1 fill n1, which is the only node that responds. */
let cluster: StoredData;

beforeEach(() => {
  cluster = new StoredData();
  cluster.store(1, MIB, { user: "bob" });
  const heldBack = ["user/bob"];
  cluster.run({
    kind: "trim-blobs",
    nodeId: node(1),
    redundant: [],
    copied: [],
    trimmed: [],
    heldCount: 0,
    replicatedCount: 0,
    heldBack,
  });
});

const situation = () => ({
  view: cluster.state,
  now: cluster.now,
  suspects: new Set([node(2), node(3)]),
  lowOnDisk: NO_NODES,
});

function assigned(change: Partial<PlanInput> = {}): readonly string[] {
  const rest = { unanswering: NO_NODES, inFlight: [], limits: PLAN_LIMITS };
  const { assignments } = plan({ ...situation(), ...rest, policy: "least-loaded", ...change });
  return assignments.map(({ jobId, nodeId }) => `${Number(jobId)} on ${nodeId}`);
}

test("holds back the owner's new job, and not the same job of another user behind it", () => {
  cluster.submitAs("bob", 2);
  cluster.submitAs("alice", 3);

  expect(assigned()).toEqual(["3 on n1"]);
});

test("starts the owner's new job on another node", () => {
  cluster.submitAs("bob", 2);

  expect(assigned({ suspects: new Set([node(2)]) })).toEqual(["2 on n3"]);
});

test("starts the job that consumes the data, also behind jobs that are held back", () => {
  for (const number of [2, 3]) cluster.submitAs("bob", number);
  cluster.consume("bob", 4, [1]);

  expect(assigned()).toEqual(["4 on n1"]);
});

test("starts the jobs that a consumer waits for, but no unrelated flow", () => {
  for (const number of [2, 5]) cluster.submitAs("bob", number, { artifacts: ["*"] });
  cluster.consume("bob", 3, [2]);
  cluster.consume("bob", 4, [1, 3]);
  cluster.consume("bob", 6, [5]);

  expect(assigned()).toEqual(["2 on n1"]);
});

test("starts the job that holds the concurrency key of a consumer", () => {
  const concurrency = { key: "k", overlap: "queue" } as const;
  cluster.submitAs("bob", 2, { concurrency });
  cluster.submitAs("bob", 3, { concurrency, after: [{ job: job(1), when: "success" }] });

  expect(assigned()).toEqual(["2 on n1"]);
});

test("starts the steps that precede a consumer which is a finally step", () => {
  const after = [{ job: job(1), when: "any" }] as const;
  const jobs = [
    { name: "work", jobId: job(2), spec: encodeSpec(specWith({})) },
    { name: "report", jobId: job(3), spec: encodeSpec(specWith({ isFinally: true, after })) },
  ];
  const flow = { flowId: job(9), name: "f", jobs };
  cluster.change({ kind: "submit-flow", flow, mayUseAll: false }, { principal: "user/bob" });

  expect(assigned()).toEqual(["2 on n1"]);
});

test("starts a consumer whose files come from the rerun of a removed job", () => {
  const jobs = [
    { jobId: job(2), spec: encodeSpec(specWith({ artifacts: ["*"] })), rerunOf: job(1) },
  ];
  cluster.change({ kind: "submit-jobs", jobs }, { principal: "user/bob" });
  cluster.assign(2);
  cluster.finish(2, 0);
  cluster.change({ kind: "collect-jobs", jobIds: [job(1)], rule: "request" });
  cluster.consume("bob", 3, [1]);

  expect(assigned()).toEqual(["3 on n1"]);
});

test("does not assign the owner's new job ahead of a free slot", () => {
  for (const number of [2, 3, 4, 5]) {
    cluster.submitAs("bob", number);
    cluster.assign(number);
  }
  cluster.submitAs("bob", 6);
  const counts = new Map([[node(1), new Map([[slotKeyOf(cluster.job(2), 1) ?? "", 100]])]]);

  expect(assigned({ turnover: { windowMillis: 1_000, counts } })).toEqual([]);
});

test("explains the wait to the owner only", () => {
  cluster.submitAs("bob", 2);
  cluster.submitAs("alice", 3);

  const why = new WhyWaiting(situation());

  expect(why.inWords(job(2))).toContain("bob's unfinished jobs need fill the store of n1");
  expect(why.of(job(2))?.nodes[0]?.reason).toContain("store-limit");
  expect(why.of(job(3))?.words).toBe("waits for capacity");
});
