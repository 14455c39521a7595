import { describe, expect, test } from "bun:test";
import { ClusterService } from "../../../proto/gen/nl/v1/cluster.ts";
import { JobsService, ListJobsRequest } from "../../../proto/gen/nl/v1/jobs.ts";
import type { NodeId, PeerId, UnixMillis } from "../../model/ids.ts";
import type { Replica } from "../../replica/replica.ts";
import type { CommandBody } from "../../state/command.ts";
import { FakeNode } from "../testing/fake-node.ts";
import { type Api, createApi } from "./api.ts";
import type { Caller } from "./caller.ts";

const expiresAt = Number.MAX_SAFE_INTEGER as UnixMillis;
const REVOKE: CommandBody = { kind: "revoke-credential", credentialId: "token/t", expiresAt };
const DEMOTE: CommandBody = { kind: "set-user", name: "alice", role: "viewer", disabled: null };

function follower(): FakeNode {
  const node = new FakeNode({ size: 3, follows: true });
  for (const member of node.cluster.nodes) node.register(member);
  node.cluster.world.advance(500);
  return node;
}

const holder = (node: FakeNode): Caller => ({
  ...node.caller,
  credential: { kind: "token", id: "t", role: "admin", expiresAt },
});

/** Resolves to `ok` or the error code. */
async function listJobs(node: FakeNode, api: Api, stale: boolean): Promise<string> {
  const { path, requestSerialize } = JobsService.listJobs;
  const request = requestSerialize(ListJobsRequest.fromPartial({ stale }));
  const response = await node.settle(api.call(path, holder(node), request));
  return response.ok ? "ok" : response.error.code;
}

const apiOn = (node: FakeNode, replica: Replica): Api => createApi({ ...node.context, replica });

/** Restarts the follower while it is cut off. Its API is created before it applies its log. */
function restart(node: FakeNode, isDamaged: boolean): Api {
  const { cluster, peerId } = node;
  const member = cluster.nodes.find((candidate) => candidate.peerId === peerId);
  if (member === undefined) throw new Error("the follower is not a member");
  cluster.network.cut(peerId);
  member.replica.stop({ handOver: false }, () => {});
  cluster.world.advance(10);
  member.store.isDamaged = isDamaged;
  let api: Api | undefined;
  cluster.restart(member, ({ replica }) => {
    api = apiOn(node, replica);
  });
  if (api === undefined) throw new Error("the follower did not start");
  return api;
}

describe("a server whose log was damaged", () => {
  test("serves no stale read until it knows the revocations", async () => {
    const node = follower();
    const api = restart(node, true);
    node.apply(REVOKE);

    const whileCutOff = await listJobs(node, api, true);
    node.cluster.network.heal();

    expect(whileCutOff).toBe("unreachable");
    expect(await listJobs(node, api, true)).toBe("unauthenticated");
  });

  test("admits a valid token as soon as it reaches the leader", async () => {
    const node = follower();
    const api = restart(node, true);

    node.cluster.network.heal();

    expect(await listJobs(node, api, true)).toBe("ok");
  });

  test("still reports its status", async () => {
    const node = follower();
    const api = restart(node, true);

    expect(await api.reject(holder(node), ClusterService.getStatus.path)).toBeNull();
  });
});

test("a server that has joined with an empty log serves no stale read", async () => {
  const node = follower();
  node.apply(REVOKE);

  const { replica } = node.cluster.join("n4" as NodeId, 4 as PeerId);
  node.cluster.world.advance(10);

  expect(await listJobs(node, apiOn(node, replica), true)).toBe("unreachable");
});

test("a restarted server with a sound log serves stale reads without a leader", async () => {
  const node = follower();

  expect(await listJobs(node, restart(node, false), true)).toBe("ok");
});

test.each([
  ["revoked", REVOKE, "unauthenticated"],
  ["demoted", DEMOTE, "unreachable"],
])(
  "a current read rejects a caller who was %s while the server was away",
  async (_, change, code) => {
    const node = follower();
    const api = createApi(node.context);
    node.cluster.network.cut(node.peerId);
    node.apply(change, "user/root");
    node.cluster.network.heal();

    expect(await listJobs(node, api, false)).toBe(code);
  },
);
