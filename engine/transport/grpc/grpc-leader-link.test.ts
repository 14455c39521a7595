import { expect, test } from "bun:test";
import { type AddressInfo, createServer } from "node:net";
import { credentials } from "@grpc/grpc-js";
import type { NodeId } from "../../model/ids.ts";
import { bunClock } from "../../node/bun-platform.ts";
import { GrpcLeaderLink } from "./grpc-leader-link.ts";
import { SendWindow, WINDOW_BYTES } from "./send-window.ts";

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

test("large requests wait in order for the answers to earlier ones, and small ones pass", () => {
  const window = new SendWindow();
  const sent = new Map<string, (() => void) | null>();
  const enter = (name: string, bytes: number): void =>
    window.enter(bytes, 60_000, (leave) => sent.set(name, leave));

  enter("first", 0.75 * WINDOW_BYTES);
  enter("second", 0.5 * WINDOW_BYTES);
  enter("third", 0.25 * WINDOW_BYTES);
  enter("small", 1_000);
  const before = [...sent.keys()];
  sent.get("first")?.();

  expect(before).toEqual(["first", "small"]);
  expect([...sent.keys()]).toEqual(["first", "small", "second", "third"]);
});

test("a request that has waited too long is not sent, and blocks no other", async () => {
  const window = new SendWindow();
  const enter = (bytes: number, waitMillis: number) =>
    new Promise((resolve) => window.enter(bytes, waitMillis, (leave) => resolve(leave !== null)));

  const turns = [
    enter(WINDOW_BYTES / 2, 1),
    enter(WINDOW_BYTES, 1),
    enter(WINDOW_BYTES / 2, 60_000),
  ];

  expect(await Promise.all(turns)).toEqual([true, false, true]);
});
