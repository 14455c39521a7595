import { Heap } from "../../lib/collections/heap.ts";
import type { KeptRun, Store, StoreItem } from "./store-items.ts";

/** Kept data within this share of the limit is never deleted. */
export const KEPT_SHARE = 0.75;

type KeptItem<Item> = { readonly schedule: string; readonly item: Item };

type Run<Item> = Omit<KeptRun<Item>, "items"> & { readonly items: readonly KeptItem<Item>[] };

/** The runs of one schedule, which gives up the last one first. */
type Shelf<Item> = { bytes: number; readonly runs: Run<Item>[] };

export const protectedBytes = (limitBytes: number): number => KEPT_SHARE * limitBytes;

export const keptBytes = ({ users }: Pick<Store<StoreItem>, "users">): number =>
  sum(users, ({ schedules }) => sum(schedules, ({ runs }) => sum(runs, ({ bytes }) => bytes)));

/**
 * The kept data beyond the protected share, in the order of its deletion: the oldest run of the
 * largest schedule, and last successes at the end. Dropped copies and claimed items do not count.
 */
export function* unprotectedKept<Item extends StoreItem>(
  store: Store<Item>,
  limitBytes: number,
  {
    dropped,
    pinnedId,
  }: { readonly dropped: Pick<ReadonlySet<string>, "has">; readonly pinnedId: string | undefined },
): Generator<KeptItem<Item>> {
  if (keptBytes(store) <= protectedBytes(limitBytes)) return;
  const shelves = shelvesOf(store, ({ id, claim }) => claim === "none" && !dropped.has(id));
  let leftBytes = sum(shelves, ({ bytes }) => bytes);
  for (const kept of deletionOrder(shelves, store.isSafe)) {
    if (leftBytes <= protectedBytes(limitBytes)) return;
    if (kept.item.id === pinnedId) continue;
    leftBytes -= kept.item.freedBytes;
    yield kept;
  }
}

function shelvesOf<Item extends StoreItem>(
  { users }: Store<Item>,
  counts: (item: Item) => boolean,
): Shelf<Item>[] {
  return users
    .flatMap(({ schedules }) => schedules)
    .map(({ name: schedule, runs: all }) => {
      const runs = all.map((run) => {
        const items = [...run.items()].filter(counts).map((item) => ({ schedule, item }));
        return { ...run, items, bytes: sum(items, ({ item }) => item.bytes) };
      });
      return { bytes: sum(runs, ({ bytes }) => bytes), runs: runs.sort(staysLonger) };
    });
}

/**
 * A schedule gives up its runs with parameters first, then its runs without success, and then its earliest times.
 * Example: November is backfilled in December. Its runs have ended last, but are deleted first.
 */
const staysLonger = <Item>(a: Run<Item>, b: Run<Item>): number =>
  Number(a.hasOwnValues) - Number(b.hasOwnValues) ||
  Number(a.isUnsuccessful) - Number(b.isUnsuccessful) ||
  b.at - a.at;

function* deletionOrder<Item>(
  shelves: readonly Shelf<Item>[],
  isSafe: (item: Item) => boolean,
): Generator<KeptItem<Item>> {
  const successes: Run<Item>[] = [];
  const largest = new Heap<Shelf<Item>>((a, b) => a.bytes > b.bytes, [...shelves]);
  for (let shelf = largest.pop(); shelf !== undefined; shelf = largest.pop()) {
    const run = shelf.runs.pop();
    if (run === undefined) continue;
    if (run.isLastSuccess) successes.push(run);
    else {
      yield* run.items;
      shelf.bytes -= run.bytes;
    }
    largest.push(shelf);
  }
  const newest = successes.sort((a, b) => a.endedAt - b.endedAt).pop();
  for (const { items } of successes) yield* items;
  yield* newest?.items.filter(({ item }) => isSafe(item)) ?? [];
}

export const sum = <T>(items: readonly T[], bytesOf: (item: T) => number): number =>
  items.reduce((total, item) => total + bytesOf(item), 0);
