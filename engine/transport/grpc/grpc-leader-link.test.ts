import { expect, test } from "bun:test";
import { type AddressInfo, createServer } from "node:net";
import { credentials } from "@grpc/grpc-js";
import type { NodeId } from "../../model/ids.ts";
import { bunClock } from "../../node/bun-platform.ts";
import { GrpcLeaderLink } from "./grpc-leader-link.ts";

test("a warm-up call ends even when the leader is absent or silent", async () => {
  const silent = createServer();
  await new Promise<void>((resolve) => silent.listen(0, "127.0.0.1", resolve));
  const { port } = silent.address() as AddressInfo;
  const link = new GrpcLeaderLink({
    nodeId: "n1" as NodeId,
    credentials: credentials.createInsecure(),
    clock: bunClock(),
  });
  const greet = (address: string): Promise<string> =>
    new Promise((resolve) =>
      link.greet({ nodeId: "n2" as NodeId, address }, () => resolve(address)),
    );

  const bySilent = await greet(`127.0.0.1:${port}`);
  silent.close();
  const byNobody = await greet(`127.0.0.1:${port}`);
  link.channels.close();

  expect([bySilent, byNobody]).toEqual([`127.0.0.1:${port}`, `127.0.0.1:${port}`]);
});
