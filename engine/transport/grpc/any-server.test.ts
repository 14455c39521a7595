import { expect, spyOn, test } from "bun:test";
import { type AddressInfo, createServer, type Socket } from "node:net";
import { credentials } from "@grpc/grpc-js";
import type { NodeId } from "../../model/ids.ts";
import { AnyServer } from "./any-server.ts";
import { ACCEPT_MILLIS } from "./node-channels.ts";

test.each([
  ["pauses after a handshake that has failed late", true, 1],
  ["dials again at once after one that has failed early", false, 2],
])("a worker %s", async (_, isLate, dials) => {
  using timeouts = spyOn(globalThis, "setTimeout");
  using _random = spyOn(Math, "random").mockReturnValue(0.999);
  let accepted = 0;
  const failHandshake = (socket: Socket): void => {
    const due = timeouts.mock.calls.findLast(([, millis]) => millis === ACCEPT_MILLIS);
    if (isLate) due?.[0]();
    socket.destroy();
  };
  const listener = createServer((socket) => {
    accepted += 1;
    socket.once("data", () => failHandshake(socket));
  });
  await new Promise<void>((resolve) => listener.listen(0, "127.0.0.1", resolve));
  const address = `127.0.0.1:${(listener.address() as AddressInfo).port}`;
  const caller = new AnyServer({
    credentials: credentials.createSsl(),
    servers: () => [{ nodeId: "n1" as NodeId, address }],
    callMillis: 1_000,
  });
  const call = () => caller.call("/test", Buffer.alloc(0));

  while (accepted === 0) await call();
  await call();
  caller.close();
  listener.close();

  expect([accepted, caller.isCutOff]).toEqual([dials, true]);
});
