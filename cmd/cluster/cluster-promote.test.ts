import { afterAll, expect, test } from "bun:test";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { FakeServers } from "../../engine/client/testing/fake-server.ts";
import { ListMembersResponse } from "../../proto/gen/nl/v1/cluster.ts";
import { ListNodesResponse } from "../../proto/gen/nl/v1/nodes.ts";
import { dispatch } from "../cli/dispatch.ts";
import type { World } from "../cli/world.ts";
import { tree } from "../tree.ts";

const servers = new FakeServers();
const directory = mkdtempSync(join(tmpdir(), "nl-promote-"));
afterAll(async () => {
  await servers.stop();
  rmSync(directory, { recursive: true });
});

/** Runs `nl cluster promote n4` against the given sequence of member lists. */
async function promote(lists: Parameters<typeof ListMembersResponse.fromPartial>[0][]) {
  const { ca, cert, key } = await servers.credentials();
  mkdirSync(join(directory, "client"), { recursive: true });
  const files = { "ca.pem": ca, "client.pem": cert, "client-key.pem": key };
  for (const [name, pem] of Object.entries(files))
    writeFileSync(join(directory, "client", name), pem);
  // The first call lists the nodes.
  let calls = 0;
  const server = await servers.start({
    unary: (request) =>
      Object.hasOwn(request as object, "nodeId") || calls++ === 0
        ? { value: ListNodesResponse.fromPartial({ index: 7 }) }
        : { value: ListMembersResponse.fromPartial(lists.shift() ?? {}) },
  });
  const world = {
    out: () => {},
    err: () => {},
    env: {},
    outIsTerminal: false,
    errIsTerminal: false,
    interrupted: new AbortController().signal,
  } as unknown as World;
  const connectionFlags = ["-a", server.address, "--data", directory];
  const found = await dispatch(tree, [...connectionFlags, "cluster", "promote", "n4"]);
  if (found.kind !== "run") throw new Error("not a command");
  return found.command.start(found.args, world);
}

const member = (role: string) => ({ nodeId: "n4", peerId: 4, role, active: true, lag: 5_000 });

test("a node that is removed while catching up is not reported as a voter", async () => {
  const promoted = promote([{ members: [member("learner")] }, { members: [member("learner")] }]);

  await expect(promoted).rejects.toMatchObject({ error: { code: "wrong_state" } });
});

test("a promotion finishes only after joint consensus ends", async () => {
  const joint = { members: [member("voter")], joint: true };
  const lists = [joint, joint, { members: [member("voter")] }];

  expect(await promote(lists)).toBe(0);

  expect(lists).toEqual([]);
});
