import { expect, test } from "bun:test";
import type { AttemptId } from "../model/ids.ts";
import { RecentOutputs } from "./recent-outputs.ts";

const attempt = (number: number): AttemptId => `aaaaaaaaaaaa.${number}` as AttemptId;

async function record(recent: RecentOutputs, number: number, ...texts: string[]): Promise<string> {
  async function* pack(): AsyncGenerator<Uint8Array> {
    for (const text of texts) yield Buffer.from(text);
  }
  return `${Buffer.concat(await Array.fromAsync(recent.record(attempt(number), pack())))}`;
}

test("a small pack is kept whole, and a large one is only passed on", async () => {
  const recent = new RecentOutputs();

  expect(await record(recent, 1, "a", "b")).toBe("ab");
  expect(await record(recent, 2, "a", "x".repeat(70_000))).toHaveLength(70_001);

  expect([`${recent.get(attempt(1))}`, recent.get(attempt(2))]).toEqual(["ab", undefined]);
});

test("only the latest packs are kept, however often one is sealed again", async () => {
  const recent = new RecentOutputs();
  const numbers = Array.from({ length: 100 }, (_, number) => number);

  for (const number of [...numbers, ...Array(50).fill(99)])
    await record(recent, number, "x".repeat(60_000));

  expect(numbers.filter((number) => recent.get(attempt(number)))).toEqual(numbers.slice(-17));
});
