import { expect, test } from "bun:test";
import { err, ok } from "../lib/result.ts";
import { type BlobId, packBlob } from "../model/blobs/blob-id.ts";
import { type BlobOrders, type BlobReport, NO_ORDERS } from "../model/blobs/blob-sync.ts";
import type { AttemptId, Index, NodeId, UnixMillis } from "../model/ids.ts";
import { NOTHING_RAN } from "../model/jobs/run-facts.ts";
import type { BlobStore } from "../platform/blob-store.ts";
import type { TaskHost, TaskRequest } from "../platform/task-host.ts";
import { specWith } from "../state/testing/test-cluster.ts";
import { BlobKeeper } from "./blob-keeper.ts";
import { HostWithJobData, type JobDataOptions } from "./host-with-job-data.ts";
import { BLOB_DEFAULTS } from "./settings.ts";
import { TaskSealer } from "./task-sealer.ts";

const attemptId = "job.1" as AttemptId;
const OUTPUT = { id: packBlob("a".repeat(64)), sizeBytes: 1, content: "output" } as const;

const IDLE: BlobOrders = { ...NO_ORDERS, index: 1 as Index, isAuditComplete: true };

/** A started keeper with an empty store, whose writes fail when the test says so. */
function startNode({ excessBytes = 0, isDiskLow = false, takesCopies = true } = {}) {
  const logged: string[] = [];
  const blobs = new Set<BlobId>();
  const unreadable = new Set<BlobId>();
  const dropped: BlobId[] = [];
  const reports: BlobReport[] = [];
  const writes: (() => void)[] = [];
  const due = new Set<() => void>();
  const delays: number[] = [];
  const after = (millis: number, callback: () => void) => {
    delays.push(millis);
    due.add(callback);
    return () => void due.delete(callback);
  };
  const unused = (): never => expect.unreachable();
  const store: BlobStore = {
    excessBytes,
    sizeOf: (id) => (blobs.has(id) ? 1 : null),
    remove: (id) => blobs.delete(id),
    list: (_cursor, done) =>
      done(ok({ blobs: [...blobs].map((id) => ({ id, sizeBytes: 1 })), next: null })),
    seal: (_task, done) => void writes.push(() => done(err("disk full"))),
    excerpt: (_id, _attemptId, done) => void writes.push(() => done(err("disk full"))),
    receive: unused,
    verify: (ids, done) =>
      done(ok({ damaged: [], unreadable: ids.filter((id) => unreadable.has(id)) })),
    assemble: unused,
  };
  const shared = {
    store,
    clock: { now: () => 0 as UnixMillis, monotonicMillis: () => 0 },
    timers: { after, soon: unused },
    logger: { log: (level: string) => void logged.push(level) },
    settings: BLOB_DEFAULTS,
  };
  let answer = (_report: BlobReport): BlobOrders => IDLE;
  const keeper = new BlobKeeper({
    ...shared,
    holder: "n1" as NodeId,
    control: {
      sync: (report, done) => {
        reports.push(report);
        dropped.push(...report.changes.dropped);
        done(ok(answer(report)));
      },
    },
    takesCopies,
    relays: () => [],
    isDiskLow: () => isDiskLow,
  });
  const sealer = new TaskSealer({ ...shared, keeper, isRead: () => false, onStored: unused });
  /** Fires every timer. The leader has no record of any blob that is checked. */
  const sync = (orders: Partial<BlobOrders> = {}): void => {
    answer = ({ checks }) => ({ ...IDLE, remove: checks.map(({ id }) => id), ...orders });
    for (const callback of [...due]) if (due.delete(callback)) callback();
  };
  const failWrites = (): void => {
    for (const fail of writes.splice(0)) fail();
  };
  keeper.start();
  sync();
  const seen = { dropped, reports, delays, logged, writes };
  return { ...seen, blobs, unreadable, store, keeper, sealer, sync, failWrites };
}

test.each([
  ["is removed", false],
  ["stays if the node has become its holder again", true],
])("trimmed output %s", (_title, isSealedAgain) => {
  const { blobs, keeper, sync, failWrites } = startNode();
  blobs.add(OUTPUT.id);
  sync({ excerpts: [{ id: OUTPUT.id, attemptId }] });
  if (isSealedAgain) keeper.noteSealed({ attemptId, blobs: [OUTPUT] }, () => {});
  sync();
  failWrites();
  expect(blobs.has(OUTPUT.id)).toBe(isSealedAgain);
});

test.each([
  ["worker reports as rarely as the leader requests", false, 7_000],
  ["server keeps its own interval", true, BLOB_DEFAULTS.pollMillis],
])("an idle %s", (_, takesCopies, millis) => {
  const { delays, sync } = startNode({ takesCopies });
  sync();

  sync({ idleMillis: 7_000 });

  expect(delays.at(-1)).toBe(millis);
});

test("an audit drops a missing copy, but not one that a disk error hides", () => {
  const { unreadable, dropped, sync } = startNode();
  const hidden = packBlob("b".repeat(64));
  unreadable.add(hidden);

  sync({ expected: [OUTPUT.id, hidden] });
  sync();

  expect(dropped).toEqual([OUTPUT.id]);
});

test.each(["before", "after"])(
  "what a failed sealing wrote is removed if its job is deleted %s the failure",
  (when) => {
    const { blobs, sealer, sync, failWrites } = startNode();
    sealer.add({ attemptId, fence: 1, phase: "exited", ...NOTHING_RAN });
    blobs.add(OUTPUT.id);
    if (when === "after") failWrites();
    sealer.forget(attemptId);
    failWrites();
    sync();
    expect([...blobs]).toEqual([]);
  },
);

test("a rejected report is repeated with the new ticket", () => {
  const { blobs, reports, keeper, sync } = startNode();
  const sealed = { attemptId, blobs: [OUTPUT] };
  blobs.add(OUTPUT.id);
  keeper.noteSealed(sealed, () => {});

  sync({ ...NO_ORDERS, ticket: "2.0", isRejected: true });
  sync();

  expect(reports.at(-1)).toMatchObject({
    ticket: "2.0",
    seenIndex: 1,
    changes: { sealed: [sealed] },
  });
});

test("a full store recovers the removals of a response that it has missed", () => {
  const { blobs, sync } = startNode({ excessBytes: 1 });
  blobs.add(OUTPUT.id);

  sync({ ...NO_ORDERS, isRejected: true });
  sync();

  expect([...blobs]).toEqual([]);
});

test("during a burst, output is reported in larger batches, but files at once", () => {
  const { keeper, delays, sync } = startNode();
  const delayAfter = (count: number, content: "output" | "files"): number | undefined => {
    for (let done = 0; done < count; done++) keeper.noteSealed({ attemptId, blobs: [] }, () => {});
    sync();
    keeper.noteSealed({ attemptId, blobs: [{ ...OUTPUT, content }] }, () => {});
    return delays.at(-1);
  };

  expect(delayAfter(20, "output")).toBe(800);
  expect(delayAfter(20, "files")).toBe(0);
  expect(delayAfter(1, "output")).toBe(200);
});

test("files wait for each other only while reports contain those of several tasks", () => {
  const { keeper, delays, sync } = startNode();
  const seal = (): void =>
    keeper.noteSealed({ attemptId, blobs: [{ ...OUTPUT, content: "files" }] }, () => {});
  const delayAfterReport = (): number | undefined => {
    sync();
    seal();
    return delays.at(-1);
  };
  seal();
  seal();

  expect(delayAfterReport()).toBe(100);
  expect(delayAfterReport()).toBe(0);
});

test.each([
  ["ends after eleven tries", false, 11, ["warn", "error"]],
  ["goes on while the disk is low", true, 30, ["warn"]],
])("sealing that keeps failing warns once, and %s", (_, isDiskLow, expected, levels) => {
  const { sealer, sync, failWrites, writes, logged } = startNode({ isDiskLow });
  sealer.add({ attemptId, fence: 1, phase: "exited", ...NOTHING_RAN });

  let tries = 0;
  for (let round = 0; round < 30; round++) {
    tries += writes.length;
    failWrites();
    sync();
  }

  expect([tries, logged]).toEqual([expected, levels]);
});

test("damaged artifacts are recorded as lost, with one warning", () => {
  const { store, sealer, sync, reports, dropped, logged } = startNode();
  const files = { ...OUTPUT, content: "files" } as const;
  store.seal = (_task, done) => done(ok([{ ...files, damage: "f is truncated" }]));

  sealer.add({ attemptId, fence: 1, phase: "exited", ...NOTHING_RAN });
  for (let round = 0; round < 5; round++) sync();

  expect(reports.flatMap(({ changes }) => changes.sealed)).toEqual([{ attemptId, blobs: [files] }]);
  expect([dropped, logged]).toEqual([[files.id], ["warn"]]);
});

test("small copies continue during a large one, which is requested once", () => {
  const { store, reports, sync } = startNode();
  const sources = [{ nodeId: "n2" as NodeId, address: "n2" }];
  const large = { id: packBlob("b".repeat(64)), sizeBytes: 2 ** 33, sources };
  const requested: BlobId[] = [];
  store.receive = ({ blobs }) => void requested.push(...blobs.map(({ id }) => id));

  sync({ copies: [large] });
  sync({ copies: [large, { ...OUTPUT, sources }] });

  expect(reports.at(-1)).toMatchObject({ wantsCopies: true, largeCopy: large.id });
  expect(requested).toEqual([large.id, OUTPUT.id]);
});

test("a copy whose job is deleted does not wait for a silent source of its batch", () => {
  const { blobs, store, sync } = startNode();
  const from = (nodeId: string) => [{ nodeId: nodeId as NodeId, address: "" }];
  const stalled = { id: packBlob("b".repeat(64)), sizeBytes: 1, sources: from("silent") };
  store.receive = ({ source }, done) => {
    if (source.nodeId === "silent") return;
    blobs.add(OUTPUT.id);
    done(ok(undefined));
  };
  sync({ copies: [{ ...OUTPUT, sources: from("n2") }, stalled] });
  expect([...blobs]).toEqual([OUTPUT.id]);

  sync({ deleted: [OUTPUT.id] });
  sync();

  expect([...blobs]).toEqual([]);
});

test.each([
  ["running", 0],
  ["exited", 0],
  ["starting", 1],
] as const)("a repeated start of a task that is %s leaves %i inputs pinned", (phase, count) => {
  const { blobs, store, keeper } = startNode();
  const due: (() => void)[] = [];
  const after = (millis: number, callback: () => void) => {
    if (millis <= BLOB_DEFAULTS.cacheMillis) due.push(callback);
    return () => {};
  };
  const manifest = { upload: { ...OUTPUT, sources: [] }, inputs: [], isLastTry: false };
  const control: JobDataOptions["control"] = {
    getInputs: (_attemptId, done) => done(ok({ status: "ready", manifest })),
  };
  const inner: Partial<TaskHost> = {
    start: (onEvent) =>
      onEvent({ kind: "task", task: { attemptId, fence: 1, phase, ...NOTHING_RAN } }),
    startTask: (_request, done) => done(ok(undefined)),
  };
  const options = { store, keeper, control, timers: { after }, settings: BLOB_DEFAULTS };
  const host = new HostWithJobData(inner as TaskHost, options as unknown as JobDataOptions);
  blobs.add(OUTPUT.id);
  host.start(() => {});

  host.startTask({ attemptId, spec: specWith({ upload: "a" }) } as TaskRequest, () => {});
  for (const fire of due.splice(0)) fire();
  keeper.inventory.remove(OUTPUT.id);

  expect(blobs.size).toBe(count);
});

test("sealing is reported while it advances, but not while it stalls", () => {
  const { store, sealer, reports, sync } = startNode();
  store.seal = (_task, _done, onProgress) => onProgress?.();

  sealer.add({ attemptId, fence: 1, phase: "exited", ...NOTHING_RAN });
  sync();
  sync();

  const reported = reports.slice(-2).map(({ changes }) => changes.progress);
  expect(reported).toEqual([[{ attemptId, detail: "" }], []]);
});

test("an attempt that joins a background copy reports how much has arrived", () => {
  const { store, keeper, reports, sync } = startNode();
  const blob = { ...OUTPUT, sizeBytes: 4096, sources: [{ nodeId: "n2" as NodeId, address: "" }] };
  let receive = (_bytes: number): void => {};
  store.receive = ({ onReceived }) => {
    receive = (bytes) => onReceived?.(blob.id, bytes);
  };
  sync({ copies: [blob] });
  receive(1024);

  keeper.fetcher.fetch([blob], attemptId, () => {});
  receive(2048);
  receive(3072);
  sync();

  const detail = "fetching its files: 3.0 KiB of 4.0 KiB";
  expect(reports.at(-1)?.changes.progress).toEqual([{ attemptId, detail }]);
});

test.each([1, 2 ** 33])(
  "a personal worker that withholds %d bytes delays no other copy",
  (sizeBytes) => {
    const { store, reports, sync } = startNode();
    const from = (nodeId: string, digit: string) => ({
      id: packBlob(digit.repeat(64)),
      sizeBytes,
      sources: [{ nodeId: nodeId as NodeId, address: "tunnel" }],
    });
    const requested: string[] = [];
    store.receive = ({ source }) => void requested.push(source.nodeId);

    sync({ copies: [from("w1", "b")] });
    sync({ copies: [from("w1", "c"), from("w2", "d")] });

    expect(reports.at(-1)).toMatchObject({
      wantsCopies: true,
      largeCopy: undefined,
      busySources: ["w1"],
    });
    expect(requested).toEqual(["w1", "w2"]);
  },
);
