import { afterEach, expect, test } from "bun:test";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { FakeServers } from "./testing/fake-server.ts";
import { jobId } from "./testing/submission.ts";

const servers = new FakeServers();
afterEach(() => servers.stop());

test("a stream without a deadline ends when its server falls silent", async () => {
  const { address } = await servers.start({
    readArtifacts: (call) => {
      const file = { path: "f", sizeBytes: 2, executable: false };
      call.write({ ...file, offset: 0, data: Buffer.from("x") });
    },
  });
  const sockets: Socket[] = [];
  const proxy = createServer((near) => {
    const remote = connect(Number(address.split(":")[1]), "127.0.0.1");
    near.pipe(remote).pipe(near);
    sockets.push(...[near, remote].map((socket) => socket.on("error", () => {})));
  });
  await new Promise<void>((resolve) => proxy.listen(0, "127.0.0.1", resolve));
  const client = await servers.client([`127.0.0.1:${(proxy.address() as AddressInfo).port}`]);
  const request = { jobId, attempt: 0, path: "", list: false };
  const chunks = client.readArtifacts(request, new AbortController().signal);

  const results: string[] = [];
  for await (const chunk of chunks) {
    results.push(chunk.ok ? "chunk" : chunk.error.code);
    for (const socket of sockets) socket.unpipe();
  }

  expect(results).toEqual(["chunk", "unreachable"]);
  for (const socket of sockets) socket.destroy();
  proxy.close();
});
