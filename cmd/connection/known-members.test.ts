import { afterAll, expect, test } from "bun:test";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { FakeServers } from "../../engine/client/testing/fake-server.ts";
import { ClusterStatus } from "../../proto/gen/nl/v1/cluster.ts";
import { clusterFile, clusterText } from "../data-root/cluster-file.ts";
import { localAddresses } from "./connect.ts";
import { noteMembers } from "./known-members.ts";

const root = mkdtempSync(join(tmpdir(), "nl-members-"));
const servers = new FakeServers();
afterAll(async () => {
  await servers.stop();
  rmSync(root, { recursive: true });
});

test("joined members are used when the nodes of nl up are unreachable", async () => {
  const nodes = [{ id: "n1", rpcPort: 7171, httpPort: 7181 }];
  writeFileSync(clusterFile(root), clusterText({ format: 1, name: "dev", clusterId: "c", nodes }));
  mkdirSync(join(root, "client"));
  const peers = ["127.0.0.1:7171", "10.0.0.4:7171"].map((address) => ({ address }));
  const value = ClusterStatus.fromPartial({ peers });
  const node = await servers.start({ unary: () => ({ value }) });

  expect(() => localAddresses(root, Date.now())).toThrow("is not running");
  const client = await servers.client([node.address]);
  await client.getStatus();
  await noteMembers(root, client, Date.now());

  expect(localAddresses(root, Date.now())).toEqual(["10.0.0.4:7171"]);
});
