import { expect, test } from "bun:test";
import { listenOnLoopback } from "./loopback-listener.ts";

test("tries another port if its own is in use, skipping the ports of other nodes", async () => {
  const app = async () => async () => new Response("here");
  const first = listenOnLoopback(29_191, app);
  const second = listenOnLoopback(Number(first?.address.split(":").at(-1)), app);

  const answer = await fetch(second?.address ?? "");
  const [one, other] = [first, second].map((listener) =>
    Number(listener?.address.split(":").at(-1)),
  );
  first?.stop();
  second?.stop();

  expect(await answer.text()).toBe("here");
  expect(((other ?? 0) - (one ?? 0)) % 100).toBe(0);
  expect(other).not.toBe(one);
});
