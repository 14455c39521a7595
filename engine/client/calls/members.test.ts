import { afterEach, expect, test } from "bun:test";
import { ListMembersResponse } from "../../../proto/gen/nl/v1/cluster.ts";
import { nlError } from "../../model/error-code.ts";
import { FakeServers } from "../testing/fake-server.ts";

const servers = new FakeServers();
afterEach(() => servers.stop());

test("confirms the removal of the only configured node through the other members", async () => {
  const members = (address: string) => ({
    value: ListMembersResponse.fromPartial({ members: [{ nodeId: "n2", rpcAddress: address }] }),
  });
  const stays = await servers.start({ unary: () => members("") });
  const leaves = await servers.start({
    unary: (request) =>
      Object.hasOwn(request as object, "nodeId") ? { value: { index: 7 } } : members(stays.address),
  });
  const client = await servers.client([leaves.address]);

  const removed = await client.removeMember({ nodeId: "n1", deadlineMillis: 0 });
  await leaves.kill();

  expect(removed.ok).toBe(true);
  expect(await client.listMembers()).toMatchObject({ ok: true });
});

test("reports success if a retried removal finds the node already removed", async () => {
  const alreadyLeft = nlError("not_found", "it has left this cluster already");
  const answers = [nlError("indefinite", "not confirmed in time"), alreadyLeft, alreadyLeft];
  const members = [{ nodeId: "n3", rpcAddress: "127.0.0.1:1" }];
  const server = await servers.start({
    unary: (request) =>
      Object.hasOwn(request as object, "nodeId")
        ? (answers.shift() ?? null)
        : { value: ListMembersResponse.fromPartial({ members }) },
  });
  const client = await servers.client([server.address]);

  const left = await client.removeMember({ nodeId: "n3", deadlineMillis: 0 });
  const again = await client.removeMember({ nodeId: "n3", deadlineMillis: 0 });

  expect(left).toMatchObject({ ok: true });
  expect(again).toMatchObject({ error: { code: "not_found" } });
});

test("does not fail over to a worker that the member list names", async () => {
  const worker = await servers.start({ unary: () => nlError("refused", "w1 is a worker") });
  const members = [{ nodeId: "w1", seat: "none", rpcAddress: worker.address }];
  const listed = { value: ListMembersResponse.fromPartial({ members }) };
  const answers = [listed, nlError("no_leader", "there is no leader"), listed];
  const server = await servers.start({ unary: () => answers.shift() ?? null });
  const client = await servers.client([server.address]);
  await client.listMembers();

  expect(await client.listMembers()).toMatchObject({ ok: true });
});
