import { describe, expect, test } from "bun:test";
import { ok } from "../lib/result.ts";
import { type BlobId, packBlob } from "../model/blobs/blob-id.ts";
import type { NodeId } from "../model/ids.ts";
import type { KeptBlobs, ScrubPosition } from "../platform/blob-store.ts";
import { FakeWorld } from "../replica/testing/fake-world.ts";
import { CopyChecker } from "./copy-checker.ts";
import { Scrub } from "./scrub.ts";
import { BLOB_DEFAULTS as settings } from "./settings.ts";

const HOUR = 3_600_000;
const DAY = 24 * HOUR;
const MIB = 1024 ** 2;
const PAGE_BLOBS = 10;

const numbered = (number: number): BlobId => packBlob(String(number).padStart(64, "0"));

/** A store of equal blobs, and the times at which each was read. */
function createNode(count: number, sizeBytes: number) {
  const world = new FakeWorld();
  const { clock, timers } = world;
  const ids = Array.from({ length: count }, (_, at) => numbered(at));
  const reads = new Map(ids.map((id): [BlobId, number[]] => [id, []]));
  const unreadable = new Set<BlobId>();
  const store: Pick<KeptBlobs, "list" | "sizeOf" | "verify"> = {
    sizeOf: (id) => (reads.has(id) && !unreadable.has(id) ? sizeBytes : null),
    list(cursor, done) {
      const end = Number(cursor) + PAGE_BLOBS;
      const blobs = ids.slice(Number(cursor), end).map((id) => ({ id, sizeBytes }));
      timers.soon(() => done(ok({ blobs, next: end < count ? `${end}` : null })));
    },
    verify(checked, done) {
      for (const id of checked) reads.get(id)?.push(clock.monotonicMillis());
      const failed = checked.filter((id) => unreadable.has(id));
      timers.soon(() => done(ok({ damaged: [], unreadable: failed })));
    },
  };
  const events: string[] = [];
  const checker = new CopyChecker({
    holder: "n1" as NodeId,
    store,
    timers,
    settings,
    logger: { log: () => {} },
    onDropped: () => events.push("dropped"),
    onReadable: () => events.push("readable"),
    onReport: () => {},
  });
  let saved: ScrubPosition | null = null;
  const scrubLog = {
    load: () => saved,
    save: (position: ScrubPosition): void => {
      saved = position;
    },
  };
  /** One life of the agent. */
  const runScrub = (millis: number): void => {
    const verify = checker.verify.bind(checker);
    const scrub = new Scrub({ store, verify, scrubLog, clock, timers, settings });
    scrub.start();
    world.advance(millis);
    scrub.stop();
  };
  const readCount = (): number => [...reads.values()].flat().length;
  return { world, checker, reads, readCount, unreadable, events, runScrub };
}

describe("the scrub", () => {
  test.each([
    ["a small store", MIB],
    ["a store that needs more than the lowest rate", 100_000 * MIB],
  ])("reads each copy of %s weekly on a node that runs eight hours a day", (_title, sizeBytes) => {
    const { world, reads, runScrub } = createNode(25, sizeBytes);

    for (let day = 0; day < 21; day++) {
      runScrub(8 * HOUR);
      world.advance(16 * HOUR);
    }

    const gaps = [...reads.values()].flatMap((times) =>
      [...times, 21 * DAY].map((time, at) => time - (times[at - 1] ?? 0)),
    );
    expect(Math.max(...gaps)).toBeLessThan(7 * DAY);
  });

  test("reads 4 MiB a second, and each copy once however often the node restarts", () => {
    const { reads, readCount, runScrub } = createNode(25, 4 * MIB);

    runScrub(settings.scrubPollMillis + 4_500);
    expect(readCount()).toBe(5);

    for (let life = 0; life < 20; life++) runScrub(settings.scrubPollMillis + 2_500);
    expect(new Set(reads.values().map(({ length }) => length))).toEqual(new Set([1]));
  });
});

describe("a holder", () => {
  const id = numbered(0);

  test("keeps a copy that is reported falsely, and limits the reads that reports cause", () => {
    const { world, checker, readCount, events } = createNode(1, 320 * MIB);

    for (let second = 0; second < 25; second++) {
      checker.suspect(id);
      world.advance(1_000);
    }

    expect([readCount(), events]).toEqual([3, []]);
  });

  test("drops a reported copy that it does not have", () => {
    const { world, checker, events } = createNode(0, MIB);

    checker.suspect(id);
    world.advance(1);

    expect(events).toEqual(["dropped"]);
  });

  test("reports a copy as unreadable only if it fails again later, and detects its recovery", () => {
    const { world, checker, unreadable, events } = createNode(1, MIB);
    const reportedAfter = (millis: number): readonly BlobId[] => {
      world.advance(millis);
      return checker.takeReport()[0].unreadable;
    };
    unreadable.add(id);

    checker.suspect(id);
    expect(reportedAfter(1_000)).toEqual([]);
    expect(reportedAfter(settings.recheckMillis)).toEqual([id]);

    unreadable.clear();
    expect(reportedAfter(2 * settings.recheckMillis)).toEqual([]);
    expect(events).toEqual(["readable"]);
  });
});
