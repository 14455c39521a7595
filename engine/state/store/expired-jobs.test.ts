import { describe, expect, test } from "bun:test";
import { type JobId, mintJobId, type UnixMillis } from "../../model/ids.ts";
import { type ExpiredJob, ExpiredJobs } from "./expired-jobs.ts";

const CHUNK = 512;

const expired = (id: JobId, number: number): ExpiredJob => ({
  id,
  ...(number % 3 === 0
    ? { state: "failed", reason: "signal", exitCode: null, signal: "SIGSEGV" }
    : { state: "completed", reason: "", exitCode: 0, signal: "" }),
  rule: number % 2 === 0 ? "age" : "request",
  removedAt: (1_800_000_000_000 + number) as UnixMillis,
  outputs: number % 3 === 0 ? "some" : "none",
  isGated: number % 7 === 0,
  principal: number % 5 === 0 ? "" : "user/alice",
  specHash: ~number,
  ordinal: number * 1_024,
});

function sequence(): (below: number) => number {
  let state = 7;
  return (below) => {
    state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0;
    return Math.floor((state / 2 ** 32) * below);
  };
}

describe("expired jobs", () => {
  test("are returned unchanged, and evicted in insertion order", () => {
    const random = sequence();
    const jobs = Array.from({ length: 3 * CHUNK }, (_, i) => expired(mintJobId(random), i));
    const table = new ExpiredJobs();

    for (const job of jobs) table.add(job);

    expect(jobs.map(({ id }) => table.get(id))).toEqual(jobs);
    expect(jobs.slice(0, 700).map(() => table.removeOldest())).toEqual(jobs.slice(0, 700));
    expect(jobs.map(({ id }) => table.get(id))).toEqual([
      ...Array.from({ length: 700 }, () => undefined),
      ...jobs.slice(700),
    ]);
  });

  test("are read consistently while all are evicted and others are added", () => {
    const random = sequence();
    const jobs = Array.from({ length: CHUNK + 9 }, (_, i) => expired(mintJobId(random), i));
    const table = new ExpiredJobs();
    for (const job of jobs) table.add(job);

    const frozen = table.frozen();
    const read = [frozen.next().value];
    for (const _ of jobs) {
      table.add(expired(mintJobId(random), 1));
      table.removeOldest();
    }

    expect([...read, ...frozen]).toEqual(jobs);
  });
});
