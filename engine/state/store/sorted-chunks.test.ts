import { describe, expect, test } from "bun:test";
import * as fc from "fast-check";
import type { UnixMillis } from "../../model/ids.ts";
import type { Demand } from "./demand.ts";
import { PendingQueue, queueKey, type Waiting } from "./pending-queue.ts";
import { SortedChunks } from "./sorted-chunks.ts";

const ascending = (a: number, b: number): number => a - b;

describe("SortedChunks", () => {
  test("matches a sorted set under any insertions and removals", async () => {
    const change = fc.record({ insert: fc.boolean(), item: fc.nat({ max: 3_000 }) });
    await fc.assert(
      fc.property(fc.array(change, { maxLength: 6_000, size: "max" }), (changes) => {
        const chunks = new SortedChunks(ascending);
        const model = new Set<number>();

        for (const { insert, item } of changes) {
          const did = insert ? chunks.insert(item) : chunks.remove(item);
          expect(did).toBe(insert !== model.has(item));
          if (insert) model.add(item);
          else model.delete(item);
        }

        expect([...chunks]).toEqual([...model].sort(ascending));
        expect(chunks.size).toBe(model.size);
        expect(chunks.first()).toBe([...model].sort(ascending)[0]);
      }),
      { numRuns: 20 },
    );
  });

  test("handles ordered insertion and removal from the front", () => {
    const chunks = new SortedChunks(ascending);
    for (let item = 0; item < 5_000; item++) chunks.insert(item);

    for (let item = 0; item < 5_000; item++) {
      expect(chunks.first()).toBe(item);
      chunks.remove(item);
    }

    expect(chunks.size).toBe(0);
    expect(chunks.first()).toBeUndefined();
  });
});

describe("PendingQueue", () => {
  test("orders by priority, then submission, including delayed jobs when due", () => {
    const queue = new PendingQueue<Waiting>(() => DEMAND);
    const now = 100 as UnixMillis;
    const later = 200 as UnixMillis;
    const [low, early, high, late] = [
      queueKey(10, 1),
      queueKey(50, 2),
      queueKey(90, 4),
      queueKey(50, 3),
    ] as const;
    for (const key of [low, late, high]) queue.add(waiting(key), now);
    queue.add(waiting(early, later), now);

    expect(keys(queue.ready(now))).toEqual([high, late, low]);
    expect(keys(queue.ready(later))).toEqual([high, early, late, low]);
    expect(keys(queue.all())).toEqual([high, early, late, low]);
    expect(queue.nextDueAt(now)).toBe(later);
    expect(queue.nextDueAt(later)).toBeNull();
  });

  test("a point of priority is worth a quarter of an hour of waiting", () => {
    const queue = new PendingQueue<Waiting>(() => DEMAND);
    const now = 3_600_000 as UnixMillis;
    const at = (minutes: number) => ({ submittedAt: (minutes * 60_000) as UnixMillis });
    const [old, high, higher] = [queueKey(50, 1), queueKey(51, 2), queueKey(52, 3)] as const;

    queue.add({ ...waiting(old), ...at(0) }, now);
    queue.add({ ...waiting(high), ...at(16) }, now);
    queue.add({ ...waiting(higher), ...at(29) }, now);

    expect(keys(queue.ready(now))).toEqual([higher, old, high]);
  });

  test("a delayed job can be removed before and after it is due", () => {
    const queue = new PendingQueue<Waiting>(() => DEMAND);
    const [one, two] = [waiting(1, 200 as UnixMillis), waiting(2, 200 as UnixMillis)];
    for (const job of [one, two]) queue.add(job, 100 as UnixMillis);

    queue.remove(one);
    queue.advance(300 as UnixMillis);
    queue.remove(two);

    expect(queue.size).toBe(0);
  });

  test("a held or blocked job is in the queue, but never ready", () => {
    const queue = new PendingQueue<Waiting>(() => DEMAND);
    const now = 100 as UnixMillis;
    const held: Waiting = { ...waiting(1), reason: "held" };
    const blocked: Waiting = { ...waiting(3, now), reason: "blocked" };
    for (const job of [blocked, waiting(2), held]) queue.add(job, now);

    expect(keys(queue.ready(now))).toEqual([2]);
    expect(keys(queue.all())).toEqual([1, 2, 3]);
    queue.remove(held);
    queue.remove(blocked);
    expect(queue.size).toBe(1);
  });
});

const DEMAND: Demand = {
  key: "",
  cpuMillis: 1,
  memoryBytes: 1,
  requirements: {
    drivers: [],
    needs: [],
    claims: [],
    principal: "",
    isRestricted: false,
    requires: [],
    prefers: [],
    tenure: null,
    placement: "",
  },
};

const waiting = (key: number, notBefore: UnixMillis | null = null): Waiting => ({
  submittedAt: 0 as UnixMillis,
  queueKey: key,
  principal: "user/alice",
  spec: { project: "" },
  reason: notBefore === null ? "queued" : "backoff",
  run: notBefore === null ? null : { notBefore },
});

const keys = (jobs: Iterable<Waiting>) => [...jobs].map((job) => job.queueKey);
