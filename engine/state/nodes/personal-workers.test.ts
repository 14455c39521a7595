import { expect, test } from "bun:test";
import { packBlob } from "../../model/blobs/blob-id.ts";
import { noChanges } from "../../model/blobs/blob-sync.ts";
import { FEATURE_LEVEL, OLDEST_LEVEL } from "../../model/feature-level.ts";
import type { NodeId } from "../../model/ids.ts";
import { LIMITS, overrideLimits } from "../../model/limits.ts";
import { BLOB } from "../blobs/blob.ts";
import type { Outcome } from "../command.ts";
import { decodeState } from "../snapshot/state-loader.ts";
import { encodeState } from "../snapshot/state-walk.ts";
import { AT_DESK, addPersonalWorker, personalJoinCommands } from "../testing/personal-worker.ts";
import { joinCommands, workerInfo } from "../testing/temporary-worker.ts";
import { job, node, nodeInfo, TestCluster } from "../testing/test-cluster.ts";

const ALICE = "user/alice";
const create = (): TestCluster => new TestCluster({ nodes: 1 });
const rejected = (kind: string) => ({ kind: "refused", rejection: { kind } });

function join(cluster: TestCluster, storeId: string, principal = ALICE): Outcome | undefined {
  const [token, redeem] = personalJoinCommands(storeId);
  cluster.change(token, { principal });
  return cluster.run(redeem);
}

test("a snapshot keeps the owner, and the worker stays out of the common nodes", () => {
  const cluster = create();
  const { nodeId } = addPersonalWorker(cluster, ALICE);

  const loaded = decodeState(encodeState(cluster.state));

  if (!loaded.ok) throw new Error(loaded.error);
  expect(loaded.value.nodes.get(nodeId)).toMatchObject({ id: "w1", owner: ALICE });
  expect([...loaded.value.commonNodes.keys()]).toEqual([node(1)]);
  expect(loaded.value.stateHash()).toBe(cluster.state.stateHash());
});

test("a user's token does not match the store id of a node that is not hers", () => {
  const cluster = create();
  const ordinary = { temporary: false, featureLevel: FEATURE_LEVEL };
  for (const command of joinCommands("joining", ordinary)) cluster.run(command);

  expect(join(cluster, "joining")).toMatchObject(rejected("bad-token"));
});

test("the workers and tokens of a user are limited, and so are all personal workers", () => {
  const cluster = create();
  for (let i = 0; i < LIMITS.workersPerUser; i++) join(cluster, `own${i}`);

  expect(join(cluster, "sixth")).toMatchObject(rejected("too-many-own-workers"));
  expect(cluster.state.joinTokens.size).toBe(LIMITS.joinTokensPerUser);

  for (let i = LIMITS.workersPerUser; i < LIMITS.personalWorkers; i++)
    join(cluster, `s${i}`, `user/u${i}`);
  expect(join(cluster, "last", "user/last")).toMatchObject(rejected("too-many-personal-workers"));
});

test("a cluster above the limit of workers keeps them, and still admits other nodes", () => {
  using _ = overrideLimits({ workerNodes: 1 });
  const cluster = new TestCluster({ nodes: 1, featureLevel: OLDEST_LEVEL - 1 });
  const joinWorker = (name: string, role: "worker" | "server" = "worker") =>
    joinCommands(name, { temporary: role === "worker", name })
      .map((one) => cluster.run(one.kind === "create-join-token" ? { ...one, role } : one))
      .at(-1);
  const earlier = [joinWorker("a"), joinWorker("b")];
  cluster.upgrade();

  const added = joinWorker("c");
  const others = [
    cluster.run({ kind: "register-node", node: workerInfo("b", "b") }),
    joinWorker("d", "server"),
    join(cluster, "personal"),
  ];

  expect(added).toMatchObject(rejected("too-many-workers"));
  expect([...earlier, ...others].map((outcome) => outcome?.kind)).toEqual(Array(5).fill("ok"));
});

test("only a second worker of the same user is rejected for its host name", () => {
  const cluster = create();

  const workers = [ALICE, "user/bea", ALICE].map((owner) => addPersonalWorker(cluster, owner));

  const registered = workers.map(({ nodeId }) => cluster.state.nodes.get(nodeId)?.registered);
  expect(registered).toEqual([true, true, false]);
});

test("an unused token ends with its user", () => {
  const cluster = create();
  const [token, redeem] = personalJoinCommands("late");
  cluster.change(token, { principal: "user/bea" });

  cluster.run({ kind: "remove-user", name: "bea" });

  expect(cluster.run(redeem)).toMatchObject(rejected("bad-token"));
});

test("the feature level rises above that of a personal worker", () => {
  const cluster = create();
  const featureLevel = FEATURE_LEVEL + 1;
  addPersonalWorker(cluster, ALICE);
  cluster.run({ kind: "register-node", node: nodeInfo(1, { featureLevel }) });

  cluster.run({ kind: "raise-feature-level", featureLevel });

  expect(cluster.state.featureLevel).toBe(featureLevel);
});

test("a worker that predicts the hash of another attempt's files neither blocks nor holds them", () => {
  const cluster = create();
  const { nodeId } = addPersonalWorker(cluster, ALICE);
  const id = packBlob("a".repeat(64));
  const seal = (holder: NodeId, number: number) => {
    const blobs = [{ id, sizeBytes: 9, content: "files" }] as const;
    const sealed = [{ attemptId: cluster.newest(number).id, blobs }];
    cluster.run({ kind: "record-blobs", ...noChanges(holder), sealed, added: [id] });
  };
  cluster.start(1);
  cluster.submit(2, AT_DESK);
  cluster.run({
    kind: "assign-attempts",
    assignments: [{ jobId: job(2), number: 1, nodeId, cause: "first" }],
  });

  seal(nodeId, 2);
  seal(node(1), 1);
  seal(nodeId, 2);

  const expected = { attemptId: cluster.newest(1).id, holders: [node(1)] };
  expect(cluster.state.records(BLOB).get(id)).toMatchObject(expected);
});
