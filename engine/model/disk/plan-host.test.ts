import { expect, test } from "bun:test";
import { type HostStep, isScarce, planHost, type StopCause, type TaskSpace } from "./plan-host.ts";

/** The expectations are steps 1, 2 and 7 of `nl help retention`. `--min-free` is 100. */

const MIB = 1024 ** 2;
const NONE: HostStep = { kind: "none" };
const CLEAR: HostStep = { kind: "clear-cache" };

const task = (id: string, grownMib: number, cacheMib = 0): TaskSpace => ({
  id,
  grownBytes: grownMib * MIB,
  grownCacheBytes: cacheMib * MIB,
  isOpaque: false,
});
const opaque = (id: string): TaskSpace => ({ ...task(id, 0), isOpaque: true });
const stop = (id: string, cause: StopCause): HostStep => ({ kind: "stop-task", id, cause });

test.each<[string, number, readonly TaskSpace[], HostStep, HostStep]>([
  ["gives up nothing at min-free", 100, [task("a", 999), opaque("b")], NONE, NONE],
  ["stops no task that has grown by 64 MiB", 99, [task("a", 64)], CLEAR, NONE],
  [
    "stops the task that has grown most",
    99,
    [task("a", 65), task("b", 99), task("c", 70, 70)],
    CLEAR,
    stop("b", "grown"),
  ],
  [
    "names user-cache if a task has grown there",
    99,
    [task("a", 65, 65)],
    CLEAR,
    stop("a", "cache"),
  ],
  ["lets a task fill user-cache at 1.5 times min-free", 150, [task("a", 65, 65)], NONE, NONE],
  [
    "stops a task that fills user-cache below that",
    149,
    [task("a", 99, 64), task("b", 65, 65)],
    CLEAR,
    stop("b", "cache"),
  ],
  ["spares a task that it cannot measure at a quarter of min-free", 25, [opaque("a")], CLEAR, NONE],
  [
    "stops the newest such task below that",
    24,
    [opaque("a"), opaque("b"), task("c", 0)],
    CLEAR,
    stop("b", "opaque"),
  ],
  [
    "stops a grown task before such a task",
    24,
    [task("a", 65), opaque("b")],
    CLEAR,
    stop("a", "grown"),
  ],
])("a task host %s, and clears its unpack cache first", (_, freeBytes, tasks, first, second) => {
  const reading = { freeBytes, minFreeBytes: 100 };

  const steps = [true, false].map((hasUnpackCache) => planHost(reading, { hasUnpackCache, tasks }));

  expect(steps).toEqual([first, second]);
});

test("the growth of tasks counts below twice min-free", () => {
  const counts = [199, 200].map((freeBytes) => isScarce({ freeBytes, minFreeBytes: 100 }));

  expect(counts).toEqual([true, false]);
});
