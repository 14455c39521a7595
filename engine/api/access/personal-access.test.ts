import { expect, test } from "bun:test";
import { ClusterService } from "../../../proto/gen/nl/v1/cluster.ts";
import { NodesService } from "../../../proto/gen/nl/v1/nodes.ts";
import { UpkeepService } from "../../../proto/gen/nl/v1/upkeep.ts";
import { WorkerService } from "../../../proto/gen/nl/v1/worker.ts";
import { ok, type Result } from "../../lib/result.ts";
import type { NlError } from "../../model/error-code.ts";
import type { NodeId } from "../../model/ids.ts";
import { POLICIES } from "../../model/operations.ts";
import { addPersonalWorker } from "../../state/testing/personal-worker.ts";
import { callOneNode } from "../pipeline/call-node.ts";
import type { Caller } from "../pipeline/caller.ts";
import { AccessCluster } from "../testing/access-cluster.ts";
import { FakeNode } from "../testing/fake-node.ts";
import { value } from "../testing/live-cluster.ts";

const YEAR_MILLIS = 365 * 86_400_000;
const PERSONAL = { role: "worker", personal: true };
const { createJoinToken, revokeJoinToken, removeMember } = ClusterService;

async function codeOf(call: Promise<Result<unknown, NlError>>): Promise<string> {
  const answer = await call;
  return answer.ok ? "ok" : answer.error.code;
}

function setUp() {
  const cluster = new AccessCluster();
  const submitter = (name: string) => cluster.personal(name, "submitter", YEAR_MILLIS);
  return { cluster, bea: submitter("bea"), eve: submitter("eve") };
}

test("a personal worker may call only the operations that were reviewed for it", () => {
  const allowed = Object.entries(POLICIES).filter(([, { roles }]) => roles.personal);

  expect(allowed.map(([name]) => name).toSorted()).toEqual([
    ...["Blobs.GetInputs", "Blobs.ReadBlobs", "Blobs.SyncBlobs", "Cluster.GetStatus"],
    ...["Diagnosis.ListEvents", "Hosts.HoldTasks", "Nodes.DrainNode", "Nodes.ListNodes"],
    ...["Nodes.UndrainNode", "Worker.Register"],
  ]);
});

test.each([
  [PERSONAL, "ok"],
  [{ role: "worker" }, "forbidden"],
  [{}, "forbidden"],
  [{ ...PERSONAL, role: "server" }, "invalid_argument"],
  [{ ...PERSONAL, uses: 2 }, "invalid_argument"],
  [{ ...PERSONAL, temporary: true }, "invalid_argument"],
])("a submitter's request for the join token %j is %s", async (request, code) => {
  const { cluster, bea } = setUp();

  expect(await codeOf(cluster.call(bea, createJoinToken, request))).toBe(code);
});

test("a credential with fewer rights than its user adds no worker", async () => {
  const { cluster, bea, eve } = setUp();
  cluster.machine.run({ kind: "set-user", name: "bea", role: "operator", disabled: null });
  const callers: readonly Caller[] = [
    { ...eve, credential: { ...eve.credential, kind: "token" } },
    { ...eve, credential: { ...eve.credential, kind: "session" } },
    { ...eve, credential: null },
    { ...bea, credential: { ...bea.credential, maxRole: "submitter" } },
    cluster.personal("team:data", "submitter", YEAR_MILLIS),
    cluster.personal("vic", "viewer", YEAR_MILLIS),
  ];

  for (const caller of callers) await cluster.call(caller, createJoinToken, PERSONAL);

  expect(cluster.machine.state.joinTokens.size).toBe(0);
});

test("a submitter manages her own token and worker, and no others", async () => {
  const { cluster, bea, eve } = setUp();
  const { tokenId } = value(await cluster.call(bea, createJoinToken, PERSONAL));
  const { nodeId } = addPersonalWorker(cluster.machine, "user/bea");
  const manage = async (caller: Caller, target: string): Promise<readonly string[]> => [
    await codeOf(cluster.call(caller, NodesService.drainNode, { nodeId: target })),
    await codeOf(cluster.call(caller, NodesService.undrainNode, { nodeId: target })),
    await codeOf(cluster.call(caller, removeMember, { nodeId: target })),
  ];

  expect(await codeOf(cluster.call(eve, revokeJoinToken, { tokenId }))).toBe("forbidden");
  expect(await codeOf(cluster.call(bea, revokeJoinToken, { tokenId }))).toBe("ok");
  expect(await manage(eve, nodeId)).toEqual(["forbidden", "forbidden", "forbidden"]);
  expect(await manage(bea, "n1")).toEqual(["forbidden", "forbidden", "forbidden"]);
  expect(await manage(bea, nodeId)).toEqual(["ok", "ok", "ok"]);
});

test("a removed worker names the command that its owner may run", async () => {
  const { cluster, bea } = setUp();
  const personal = { owner: "user/bea", storeId: "removed" };
  const principal = { kind: "node", nodeId: "w1" as NodeId, personal } as const;

  const answer = await cluster.call({ ...bea, principal }, WorkerService.register, {});

  expect(answer).toMatchObject({ error: { hint: "add a new one: nl worker up" } });
});

test("the owner cannot postpone the removal of her worker", async () => {
  const { cluster, bea } = setUp();
  const { nodeId } = addPersonalWorker(cluster.machine, "user/bea");
  await cluster.administer(removeMember, { nodeId, deadlineMillis: 1_000 });

  value(await cluster.call(bea, removeMember, { nodeId, deadlineMillis: 86_400_000 }));

  expect(cluster.machine.state.nodes.get(nodeId)?.drain).toMatchObject({
    deadlineAt: cluster.now + 1_000,
  });
});

test.each([["\u001b[2J"], ["x".repeat(10_000)]])(
  "label %# of a worker is rejected",
  async (site) => {
    const { cluster, bea } = setUp();
    const { nodeId, storeId } = addPersonalWorker(cluster.machine, "user/bea");
    const principal = { kind: "node", nodeId, personal: { owner: "user/bea", storeId } } as const;

    const answer = await cluster.call({ ...bea, principal }, WorkerService.register, {
      nodeId,
      labels: { site },
    });

    expect(answer).toMatchObject({ error: { message: expect.stringContaining("labels") } });
  },
);

test("a response that cannot be decoded is an error, and does not stop the server", async () => {
  const server = new FakeNode();
  server.answerHop = () => ok(Uint8Array.of(0x0a, 0xff));
  const call = {
    node: setUp().cluster.machine.node(1),
    rpc: UpkeepService.renewNode,
    request: { nodeId: "n1" },
  };

  expect(await codeOf(server.settle(callOneNode(server.context, server.caller, call)))).toBe(
    "refused",
  );
});
