import { expect, test } from "bun:test";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { silentLogger, value } from "../../tests/contracts/loopback-lab.ts";
import { freePorts } from "../api/testing/live-cluster.ts";
import type { NodeId } from "../model/ids.ts";
import { defaultNodeConfig } from "../model/node/default-node-config.ts";
import { AMPLE_DISK } from "../storage/disk/disk-watch.ts";
import { createCluster } from "./create-cluster.ts";
import { openNode } from "./open-node.ts";
import { startNode } from "./server.ts";

/** A single node that others reach at `host`. */
async function starting(host: string, port: number, bindHost: string | null) {
  const parent = mkdtempSync(join(tmpdir(), "nl-node-"));
  const directory = join(parent, "made");
  const [rpcAddress, httpAddress] = [`${host}:${port}`, `${host}:${port + 10}`];
  await createCluster({
    directory,
    name: "blue",
    user: "admin",
    nodes: [{ id: "n1" as NodeId, rpcAddress, httpAddress }],
  });
  const config = defaultNodeConfig({ cores: 1, profile: "development" });
  const started = await startNode({
    ...value(await openNode(join(directory, "n1"))),
    disk: AMPLE_DISK,
    worker: null,
    version: "test",
    logger: silentLogger,
    reload: () => Promise.reject(new Error("nobody asks")),
    config: { ...config, webPort: "off", bindHost },
  });
  return { started, remove: () => rmSync(parent, { recursive: true }) };
}

test("an address of another machine is not reported as in use by another process", async () => {
  const { started, remove } = await starting("192.0.2.1", 7, null);

  expect(started).toMatchObject({
    ok: false,
    error: {
      message: expect.stringContaining("cannot listen on 192.0.2.1:7: the address is not on"),
      hint: expect.stringContaining("--listen"),
    },
  });
  remove();
});

test("a node behind NAT listens on its bind address", async () => {
  const [port = 0] = await freePorts(1);

  const { started, remove } = await starting("127.0.0.2", port, "127.0.0.1");

  const node = value(started);
  const socket = await Bun.connect({ hostname: "127.0.0.1", port, socket: { data: () => {} } });
  socket.end();
  await node.stop();
  remove();
});
