import { describe, expect, test } from "bun:test";
import { ClusterService, GetStatusRequest } from "../../../proto/gen/nl/v1/cluster.ts";
import { ForwardRequest } from "../../../proto/gen/nl/v1/forward.ts";
import { FEATURE_LEVEL } from "../../model/feature-level.ts";
import type { NodeId, UnixMillis } from "../../model/ids.ts";
import { createAuthority } from "../../security/certificates/certificates.ts";
import { hashJoinSecret, parseJoinToken } from "../../security/tokens/join-token.ts";
import { nodeInfo } from "../../state/testing/test-cluster.ts";
import { createApi } from "../pipeline/api.ts";
import { FakeNode } from "../testing/fake-node.ts";
import { createJoinToken, join, revokeJoinToken } from "./joining.ts";
import { listMembers, removeMember } from "./members.ts";

async function start(size = 1): Promise<FakeNode> {
  const made = await createAuthority({ clusterId: "blue", now: Date.now() as UnixMillis });
  if (!made.ok) throw new Error(made.error.kind);
  return new FakeNode({ size, caPem: made.value.certificatePem });
}

const NODE = {
  name: "",
  storeId: "s".repeat(24),
  rpcAddress: "10.0.0.9:7171",
  httpAddress: "10.0.0.9:7181",
  learner: false,
  featureLevel: FEATURE_LEVEL,
  version: "test",
};

async function tokenOf(fake: FakeNode) {
  const options = { role: "", lifetimeMillis: 0, uses: 0 };
  const made = await fake.settle(createJoinToken(fake.context, fake.caller, options));
  const token = made.ok ? parseJoinToken(made.value.token) : null;
  if (token === null) throw new Error("no token");
  return token;
}

describe("joining", () => {
  test("is not offered by a leader that is low on disk (S17)", async () => {
    const fake = await start();
    const context = { ...fake.context, diskShortage: () => "only 3 MiB are free" };

    const options = { role: "", lifetimeMillis: 0, uses: 0 };
    const made = await fake.settle(createJoinToken(context, fake.caller, options));

    expect(made).toMatchObject({ error: { code: "low_disk", message: "only 3 MiB are free" } });
  });

  test("requires the token's secret; a wrong guess creates no log entry", async () => {
    const fake = await start();
    const { id: tokenId, secret } = await tokenOf(fake);
    const before = fake.context.replica.view.appliedIndex;
    const call = (text: string) => {
      const request = { ...NODE, tokenId, secretHash: hashJoinSecret(text) };
      return fake.settle(join(fake.context, fake.caller, request));
    };

    const guessed = await call("guess");
    const after = fake.context.replica.view.appliedIndex;
    const joined = await call(secret);
    const again = await call(secret);

    expect(guessed).toMatchObject({ ok: false, error: { code: "forbidden" } });
    expect(after).toBe(before);
    expect(joined).toMatchObject({ ok: true, value: { nodeId: "n2", peerId: 2, role: "server" } });
    expect(again).toEqual(joined);
  });

  test("does not let a caller impersonate a running node by its public store id", async () => {
    const fake = await start();
    const { id: tokenId, secret } = await tokenOf(fake);
    const request = { ...NODE, tokenId, secretHash: hashJoinSecret(secret) };
    await fake.settle(join(fake.context, fake.caller, request));
    fake.apply({ kind: "register-node", node: nodeInfo(2, { storeId: NODE.storeId }) });

    const again = await fake.settle(join(fake.context, fake.caller, request));

    expect(again).toMatchObject({ error: { message: "this join token has already been used" } });
  });

  test("hides a new node's store id, which would make a used token valid again", async () => {
    const fake = await start();
    const { id: tokenId, secret } = await tokenOf(fake);
    const storeOfNewcomer = async () => {
      const listed = await fake.settle(listMembers(fake.context, fake.caller, {}));
      return listed.ok && listed.value.members.find(({ nodeId }) => nodeId === "n2")?.storeId;
    };

    const request = { ...NODE, tokenId, secretHash: hashJoinSecret(secret) };
    await fake.settle(join(fake.context, fake.caller, request));
    const before = await storeOfNewcomer();
    fake.apply({ kind: "register-node", node: nodeInfo(2, { storeId: NODE.storeId }) });

    expect(before).toBe("");
    expect(await storeOfNewcomer()).toBe(NODE.storeId);
  });

  test("is offered at the addresses of live members", async () => {
    const fake = await start(3);
    fake.apply({ kind: "mark-node", nodeId: "n1" as NodeId, liveness: "lost" });

    const options = { role: "", lifetimeMillis: 0, uses: 0 };
    const made = await fake.settle(createJoinToken(fake.context, fake.caller, options));

    const { nodes } = fake.context.replica.view;
    const living = ["n2", "n3"].map((name) => nodes.get(name as NodeId)?.httpAddress);
    expect(made).toMatchObject({ ok: true, value: { addresses: living } });
  });

  test("does not report a token as revoked if it never existed", async () => {
    const fake = await start();

    const revoked = await fake.settle(
      revokeJoinToken(fake.context, fake.caller, { tokenId: "nonsense" }),
    );

    expect(revoked).toMatchObject({ ok: false, error: { code: "not_found" } });
  });

  test("is rejected with a revoked token or an invalid node name", async () => {
    const fake = await start();
    const { id: tokenId, secret } = await tokenOf(fake);
    const secretHash = hashJoinSecret(secret);

    const strange = { ...NODE, tokenId, secretHash, rpcAddress: "nowhere\n" };
    const bad = await fake.settle(join(fake.context, fake.caller, strange));
    await fake.settle(revokeJoinToken(fake.context, fake.caller, { tokenId }));
    const revoked = await fake.settle(
      join(fake.context, fake.caller, { ...NODE, tokenId, secretHash }),
    );

    expect(bad).toMatchObject({ ok: false, error: { code: "invalid_argument" } });
    expect(revoked).toMatchObject({ error: { message: "this join token was revoked" } });
  });
});

describe("leaving", () => {
  test("is rejected with a hint for the last voter and for an unknown node", async () => {
    const fake = await start();
    const leave = (nodeId: string) =>
      fake.settle(removeMember(fake.context, fake.caller, { nodeId, deadlineMillis: 0 }));

    expect(await leave("n1")).toMatchObject({ ok: false, error: { code: "wrong_state" } });
    expect(await leave("n11")).toMatchObject({
      error: { code: "not_found", hint: "list nodes with nl node ls" },
    });
  });

  test("is not accepted for all nodes at once, even if each could leave alone", async () => {
    const fake = await start(3);
    const leave = (nodeId: string) =>
      removeMember(fake.context, fake.caller, { nodeId, deadlineMillis: 0 });

    const answers = await fake.settle(Promise.all(["n1", "n2", "n3"].map(leave)));

    const codes = answers.map((answer) => (answer.ok ? "ok" : answer.error.code));
    expect(codes).toEqual(["ok", "overloaded", "overloaded"]);
    expect(await fake.settle(leave("n2"))).toMatchObject({ ok: true });
    expect(await fake.settle(leave("n3"))).toMatchObject({ error: { code: "wrong_state" } });
  });

  test("is rejected if it would break the quorum, but a dead node may leave", async () => {
    const fake = await start(3);
    const others = fake.cluster.nodes.filter(({ nodeId }) => nodeId !== fake.context.nodeId);
    const [dead, living] = others;
    if (dead === undefined || living === undefined) throw new Error("three nodes");
    fake.cluster.network.cut(dead.peerId);
    fake.cluster.world.advance(5_000);
    const leave = (nodeId: string) =>
      fake.settle(removeMember(fake.context, fake.caller, { nodeId, deadlineMillis: 0 }));

    expect(await leave(living.nodeId)).toMatchObject({ ok: false, error: { code: "wrong_state" } });
    expect(await leave(dead.nodeId)).toMatchObject({ ok: true });
    const listed = await fake.settle(listMembers(fake.context, fake.caller, {}));
    const member = listed.ok && listed.value.members.find(({ nodeId }) => nodeId === dead.nodeId);
    expect(member).toMatchObject({ seat: "leaving", active: false });
  });

  test("is rejected right after another node has died, which no longer counts", async () => {
    const fake = await start(3);
    fake.cluster.world.advance(2_000);
    const others = fake.cluster.nodes.filter(({ nodeId }) => nodeId !== fake.context.nodeId);
    const [dead, living] = others;
    if (dead === undefined || living === undefined) throw new Error("three nodes");
    dead.replica.stop({ handOver: false }, () => {});
    fake.cluster.world.advance(5);

    const request = { nodeId: living.nodeId, deadlineMillis: 0 };
    const left = await fake.settle(removeMember(fake.context, fake.caller, request));

    expect(left).toMatchObject({ ok: false, error: { code: "wrong_state" } });
  });

  test("invalidates the node's certificate before it expires", async () => {
    const fake = await start(3);
    const [former, member] = fake.cluster.nodes
      .map(({ nodeId }) => nodeId)
      .filter((nodeId) => nodeId !== fake.context.nodeId);
    if (former === undefined || member === undefined) throw new Error("three nodes");
    const api = createApi(fake.context);
    const call = (nodeId: NodeId) => {
      const caller = { ...fake.caller, principal: { kind: "node", nodeId } as const };
      const request = Buffer.from(GetStatusRequest.encode({}).finish());
      return fake.settle(api.call(ClusterService.getStatus.path, caller, request));
    };
    expect(await call(former)).toMatchObject({ ok: true });

    fake.apply({ kind: "leave-node", nodeId: former, deadlineMillis: 0 });
    fake.apply({ kind: "forget-node", nodeId: former });

    expect(await call(former)).toMatchObject({
      error: { message: expect.stringContaining(`${former} was removed from this cluster`) },
    });
    expect(await call(member)).toMatchObject({ ok: true });
  });

  test("redirects that node's clients to another node instead of denying their calls", async () => {
    const fake = await start(3);
    const former = fake.cluster.nodes.find(({ nodeId }) => nodeId !== fake.context.nodeId)?.nodeId;
    if (former === undefined) throw new Error("three nodes");
    const api = createApi(fake.context);
    const relay = () => {
      const caller = { ...fake.caller, principal: { kind: "node", nodeId: former } as const };
      const request = ForwardRequest.encode({
        principal: "user/root:admin",
        method: ClusterService.getStatus.path,
        request: Buffer.alloc(0),
        deadlineMillis: 1_000,
        shown: "",
        shownUntil: 0,
        shownEndsWith: "",
        shownMaxRole: "",
      });
      return fake.settle(api.forwarded(caller, Buffer.from(request.finish())));
    };
    expect(await relay()).toMatchObject({ ok: true });

    fake.apply({ kind: "leave-node", nodeId: former, deadlineMillis: 0 });
    fake.apply({ kind: "forget-node", nodeId: former });

    expect(await relay()).toMatchObject({ ok: false, error: { code: "unreachable" } });
  });
});
