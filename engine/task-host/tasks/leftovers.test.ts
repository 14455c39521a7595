import { afterEach, expect, jest, test } from "bun:test";
import type { AttemptId } from "../../model/ids.ts";
import { Leftovers } from "./leftovers.ts";

const FIRST = "0123456789ab.1" as AttemptId;
const SECOND = "0123456789ab.2" as AttemptId;

afterEach(() => jest.useRealTimers());

function recorder() {
  const removed: AttemptId[] = [];
  const { promise: emptied, resolve } = Promise.withResolvers<void>();
  const remove = async (attemptId: AttemptId): Promise<void> => {
    removed.push(attemptId);
    if (removed.length === 2) resolve();
    throw new Error("the daemon is away");
  };
  return { removed, emptied, driver: { remove } };
}

test("a task's leftovers are removed automatically, after its end is reported", async () => {
  const { removed, emptied, driver } = recorder();
  const leftovers = new Leftovers();

  leftovers.removeSoon(driver, FIRST);
  leftovers.removeSoon(driver, SECOND);
  expect(removed).toEqual([]);
  await emptied;

  expect(removed).toEqual([FIRST, SECOND]);
});

test("a host that exits removes all leftovers, each only once", async () => {
  const { removed, driver } = recorder();
  const leftovers = new Leftovers();
  leftovers.removeSoon(driver, FIRST);

  await leftovers.removeNow();
  await leftovers.removeNow();

  expect(removed).toEqual([FIRST]);
});

test("a hung daemon does not keep the host from exiting", async () => {
  const leftovers = new Leftovers();
  leftovers.removeSoon({ remove: () => new Promise(() => {}) }, FIRST);
  jest.useFakeTimers();

  const removing = leftovers.removeNow();
  jest.advanceTimersByTime(1_000);

  expect(await removing).toBeUndefined();
});

test("sweeps end once the daemon has completed one after the start", async () => {
  let [sweepCount, failuresLeft] = [0, 3];
  const sweep = async (): Promise<void> => {
    sweepCount += 1;
    if (failuresLeft-- > 0) throw new Error("the daemon is away");
  };
  jest.useFakeTimers();

  new Leftovers().sweep({ sweep, outlivesHost: true }, () => false);
  for (let minute = 0; minute < 600; minute += 1) {
    await Promise.resolve();
    jest.advanceTimersByTime(60_000);
  }

  expect(sweepCount).toBe(4);
});
