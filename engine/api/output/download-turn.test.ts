import { expect, test } from "bun:test";
import type { ApiContext } from "../pipeline/context.ts";
import { Turns } from "../pipeline/reader-turns.ts";
import { downloadTurn } from "./download-turn.ts";

/** A server with three turns, all of which are taken. */
async function busyServer() {
  const timers = new Set<() => void>();
  const after = (_: number, callback: () => void) => {
    timers.add(callback);
    return () => timers.delete(callback);
  };
  const context = { readers: { download: new Turns(3) }, platform: { timers: { after } } };
  const cut: string[] = [];
  const open = (name: string, sizeBytes = 2 ** 20) =>
    downloadTurn(context as unknown as ApiContext, sizeBytes, () => cut.push(name));
  const [a, b, c] = [await open("a"), await open("b"), await open("c")];
  const pass = (seconds: number): void => {
    for (let second = 0; second < seconds; second++)
      for (const callback of [...timers]) if (timers.delete(callback)) callback();
  };
  return { a, b, c, cut, open, pass, timers };
}

test("a stalled download keeps its turn until another needs it", async () => {
  const { b, c, cut, open, pass } = await busyServer();
  b.unreadMillis = c.unreadMillis = 0;
  await open("small", 100);
  pass(600);
  expect(cut).toEqual([]);

  const next = open("d");
  pass(10);

  expect(cut).toEqual(["b"]);
  b.end();
  await next;
});

test("a download that is read slowly, or waits for its source, is not cut off", async () => {
  const { a, b, c, cut, open, pass, timers } = await busyServer();
  const next = open("d");

  for (let chunk = 0; chunk < 10; chunk++) {
    a.unreadMillis = 0;
    pass(14);
  }

  expect(cut).toEqual([]);
  for (const turn of [a, b, c]) turn.end();
  (await next).end();
  expect(timers.size).toBe(0);
});
