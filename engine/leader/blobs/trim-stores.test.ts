import { describe, expect, test } from "bun:test";
import { shortageWarnings } from "../../api/blobs/shortage-warnings.ts";
import { blobHash, OBJECT_STORE, uploadBlob } from "../../model/blobs/blob-id.ts";
import { type BlobOrders, type BlobReport, noChanges } from "../../model/blobs/blob-sync.ts";
import { attemptId, type Index, type UnixMillis } from "../../model/ids.ts";
import type { JobSpec } from "../../model/job-spec.ts";
import { healthOf } from "../../schedules/state/alerts/schedule-health.ts";
import { SCHEDULED_RUN } from "../../schedules/state/runs/scheduled-run.ts";
import { SCHEDULE } from "../../schedules/state/schedule.ts";
import { BLOB } from "../../state/blobs/blob.ts";
import { UNUSED_OBJECT_STORE } from "../../state/blobs/object-store.ts";
import { storeShortage } from "../../state/blobs/store-shortage.ts";
import type { CommandBody } from "../../state/command.ts";
import { encodeSpec } from "../../state/jobs/spec-codec.ts";
import { blobId, MIB } from "../../state/testing/stored-data.ts";
import { job, node, reportOf, specWith } from "../../state/testing/test-cluster.ts";
import { putNightly } from "../../state/testing/test-schedule.ts";
import { LedCluster, registration } from "../testing/led-cluster.ts";

/** It gets a second copy only on a server with space. */
const LARGE = 100 * MIB;
const NO_SPACE = { usedBytes: 0, spareBytes: 0, lackingDiskBytes: 0 };

/** Three servers that have reported that they are full. The test makes their reports. */
function startCluster() {
  const cluster = new LedCluster(3);
  for (const number of [1, 2, 3]) cluster.register(node(number));
  const { duties, node: leader } = cluster.leading();
  const { view } = leader.replica;
  const run = (body: CommandBody): void => {
    leader.replica.propose({ principal: "user/alice", body }, () => {});
    cluster.world.advance(20);
  };
  const send = (number: number, change: Partial<BlobReport> = {}): BlobOrders[] => {
    const received: BlobOrders[] = [];
    const report: BlobReport = {
      changes: noChanges(node(number)),
      checks: [],
      failed: [],
      suspects: [],
      unreadable: [],
      damaged: [],
      wantsCopies: true,
      audit: "",
      seenIndex: 0 as Index,
      excessBytes: 0,
      isDiskLow: false,
      space: change.excessBytes ? { ...NO_SPACE, limitBytes: 0 } : NO_SPACE,
      ...change,
    };
    cluster
      .leading()
      .duties.syncBlobs(report, (orders) => orders.ok && received.push(orders.value));
    return received;
  };
  const sync = (number: number, change: Partial<BlobReport> = {}): BlobOrders => {
    // A silent node would become suspect.
    cluster.register(node(number));
    const received = send(number, change);
    cluster.world.advance(1_100);
    return received[0] ?? expect.unreachable();
  };
  const submit = (number: number, change: Partial<JobSpec>): void => {
    const spec = encodeSpec(specWith(change));
    run({ kind: "submit-jobs", jobs: [{ jobId: job(number), spec }] });
  };
  /** Runs a job on n1, and returns the changes with which n1 reports its files. */
  const produce = (number: number, sizeBytes: number): BlobReport["changes"] => {
    submit(number, { artifacts: ["*"], require: ["node=n1"] });
    const attempt = view.attempt(attemptId(job(number), 1)) ?? expect.unreachable();
    run({ kind: "report-attempts", reports: [reportOf(attempt, { end: "exited", exitCode: 0 })] });
    const blobs = [{ id: blobId(number), sizeBytes, content: "files" } as const];
    return { ...noChanges(node(1)), sealed: [{ attemptId: attempt.id, blobs }] };
  };
  const holders = (number: number) => view.records(BLOB).get(blobId(number))?.holders;
  for (const number of [1, 2, 3]) sync(number);
  return { cluster, duties, view, run, send, sync, submit, produce, holders };
}

test("deletes a last copy as the last resort, logs it, and warns for a day", () => {
  const { cluster, view, sync, produce } = startCluster();

  const { remove } = sync(1, { changes: produce(1, LARGE), excessBytes: MIB });

  const { deletedAt } = storeShortage(view, node(1));
  const warningsAfter = (hours: number) =>
    shortageWarnings(view, (deletedAt + hours * 3_600_000) as UnixMillis);
  expect(remove).toEqual([blobId(1)]);
  expect(cluster.logged).toContain("debug deleting job data to free space");
  expect(warningsAfter(23)).toEqual([expect.stringContaining("n1 deleted the last copy")]);
  expect(warningsAfter(25)).toEqual([]);
});

test("a copy that is given up after the proposal has timed out is still removed", () => {
  const { cluster, send, sync, produce, holders } = startCluster();
  sync(1, { changes: produce(1, LARGE) });
  const followers = cluster.nodes.filter((one) => one !== cluster.leader());

  for (const { store } of followers) store.writeMillis = 7_000;
  const late = send(1, { excessBytes: MIB });
  cluster.world.advance(5_500);
  for (const { store } of followers) store.writeMillis = 2_000;
  // A full node checks all of its blobs only after a call that has failed.
  const checks = late.length === 0 ? [{ id: blobId(1), sizeBytes: LARGE }] : [];
  const next = send(1, { checks });
  cluster.world.advance(3_000);

  expect(holders(1)).toEqual([]);
  expect([...late, ...next].flatMap(({ remove }) => remove)).toEqual([blobId(1)]);
});

test("spares a blob until its second copy is made", () => {
  const { sync, produce, holders } = startCluster();

  const before = sync(1, { changes: produce(1, MIB), excessBytes: MIB });
  sync(2, { changes: { ...noChanges(node(2)), added: [blobId(1)] } });
  const after = sync(1, { excessBytes: MIB });

  expect([before.remove, after.remove]).toEqual([[], [blobId(1)]]);
  expect(holders(1)).toEqual([node(2)]);
  expect(sync(1).copies).toEqual([]);
});

test("spares a blob for its second copy while its node has returned, but is recorded as lost", () => {
  const { cluster, view, send, sync, produce, holders } = startCluster();
  sync(1, { changes: produce(1, MIB) });
  while (view.nodes.get(node(1))?.liveness !== "lost") sync(2, { wantsCopies: false });

  const orders = send(1, { excessBytes: MIB });
  cluster.world.advance(1_100);

  expect(orders.map(({ remove }) => remove)).toEqual([[]]);
  expect(holders(1)).toEqual([node(1)]);
});

test("large files get their second copy as soon as a server has space for it", () => {
  const { sync, produce } = startCluster();
  sync(1, { changes: produce(1, LARGE) });
  const ordered = (spareBytes: number) => sync(3, { space: { ...NO_SPACE, spareBytes } }).copies;

  expect(ordered(LARGE - 1)).toEqual([]);
  expect(ordered(LARGE)).toMatchObject([{ id: blobId(1) }]);
});

test("moves a last copy to a server with space, and deletes it only if that keeps failing", () => {
  const { sync, produce } = startCluster();
  const space = { ...NO_SPACE, spareBytes: LARGE };
  sync(3, { space });
  sync(1, { changes: produce(1, LARGE) });

  for (let failures = 0; failures < 5; failures++) {
    expect(sync(1, { excessBytes: MIB }).remove).toEqual([]);
    expect(sync(3, { space }).copies.map(({ id }) => id)).toEqual([blobId(1)]);
    sync(3, { space, failed: [blobId(1)] });
  }

  expect(sync(1, { excessBytes: MIB }).remove).toEqual([blobId(1)]);
});

test("spares a last copy while the server with space is silent, until that has lasted", () => {
  const { cluster, sync, produce } = startCluster();
  sync(1, { changes: produce(1, LARGE) });
  sync(3, { space: { ...NO_SPACE, spareBytes: LARGE } });
  const syncUntil = (isDone: () => boolean): readonly string[] => {
    const removed: string[] = [];
    while (!isDone()) removed.push(...sync(1, { excessBytes: MIB }).remove);
    return removed;
  };
  const { duties, node: leader } = cluster.leading();

  const untilSuspect = syncUntil(() => duties.contacts().get(node(3))?.suspect === true);
  const whileSuspect = sync(1, { excessBytes: MIB }).remove;
  const untilLost = syncUntil(() => leader.replica.view.nodes.get(node(3))?.liveness === "lost");
  const afterwards = [...untilLost, ...sync(1, { excessBytes: MIB }).remove];

  expect([untilSuspect, whileSuspect, afterwards]).toEqual([[], [], [blobId(1)]]);
});

test("spares a last copy through a brief failure of object storage, but not a long one", () => {
  const { cluster, run, sync, produce } = startCluster();
  const state = { ...UNUSED_OBJECT_STORE, location: "s3://b/c" };
  run({ kind: "set-object-store", state });
  sync(1, { changes: produce(1, LARGE) });
  run({ kind: "set-object-store", state: { ...state, error: "SlowDown" } });

  const early = sync(1, { excessBytes: MIB });
  cluster.world.advance(20_000);

  expect([early.remove, sync(1, { excessBytes: MIB }).remove]).toEqual([[], [blobId(1)]]);
});

test("a new leader also spares a last copy through a brief failure of object storage", () => {
  const { cluster, run, send, sync, produce } = startCluster();
  const state = { ...UNUSED_OBJECT_STORE, location: "s3://b/c" };
  run({ kind: "set-object-store", state });
  sync(1, { changes: produce(1, LARGE) });
  run({ kind: "set-object-store", state: { ...state, error: "SlowDown" } });
  const next = cluster.nodes.find((one) => one !== cluster.leader()) ?? expect.unreachable();
  cluster.leader().replica.transferLeader(next.peerId, () => {});
  cluster.world.advance(200);
  for (const number of [2, 3]) send(number);

  const early = sync(1, { excessBytes: MIB });
  cluster.world.advance(20_000);

  expect(cluster.leader()).toBe(next);
  expect([early.remove, sync(1, { excessBytes: MIB }).remove]).toEqual([[], [blobId(1)]]);
});

test("spares the copy of an object that was not found", () => {
  const { run, sync, produce } = startCluster();
  const state = { ...UNUSED_OBJECT_STORE, location: "s3://b/c" };
  run({ kind: "set-object-store", state });
  sync(1, { changes: produce(1, LARGE) });
  run({ kind: "record-blobs", ...noChanges(OBJECT_STORE), added: [blobId(1)] });
  run({ kind: "set-object-store", state: { ...state, missingCount: 1, missingIds: blobId(1) } });

  expect(sync(1, { excessBytes: MIB }).remove).toEqual([]);
});

test("deletes nothing for cached inputs, or for a disk that has only just become low", () => {
  const { cluster, sync, produce } = startCluster();
  sync(1, { changes: produce(1, LARGE) });
  sync(1, { changes: produce(2, LARGE) });
  const low = { isDiskLow: true, space: { ...NO_SPACE, lackingDiskBytes: MIB } };

  const cached = sync(1, { excessBytes: MIB, space: { ...NO_SPACE, usedBytes: 2 * LARGE + MIB } });
  const early = sync(1, low);
  cluster.world.advance(20_000);

  expect([cached.remove, early.remove, sync(1, low).remove]).toEqual([[], [], [blobId(1)]]);
});

test("deletes one file for one inode, and waits for the effect before it deletes more", () => {
  const { cluster, sync, produce } = startCluster();
  for (const number of [1, 2, 3]) sync(1, { changes: produce(number, LARGE) });
  const low = { isDiskLow: true, space: { ...NO_SPACE, lackingInodes: 1 } };

  const early = sync(1, low);
  cluster.world.advance(20_000);

  expect([early.remove, sync(1, low).remove, sync(1, low).remove]).toEqual([[], [blobId(1)], []]);
});

test("holds back a user for as long as needed data exceeds the limit", () => {
  const { view, sync, submit, produce } = startCluster();
  sync(1, { changes: produce(1, LARGE) });
  submit(2, { after: [{ job: job(1), when: "success" }], require: ["gpu"] });
  const warnings = () => shortageWarnings(view, 0 as UnixMillis);

  sync(1, { excessBytes: MIB });
  const whileOver = warnings();
  sync(1);

  expect(whileOver).toEqual([expect.stringContaining("n1 holds back new jobs of alice")]);
  expect(warnings()).toEqual([]);
});

describe("a schedule with keep, on a node with a store of 350 MiB", () => {
  const limitBytes = 350 * MIB;

  function withDumps(keep: { keepRuns: number } | { keepMillis: number } = { keepRuns: 30 }) {
    const started = startCluster();
    const { cluster, view, run, sync } = started;
    const spec = encodeSpec(specWith({ artifacts: ["*"], require: ["node=n1"] }));
    const jobs = putNightly({}).order.jobs.map((one) => ({ ...one, spec }));
    run(putNightly({ ...keep, jobs }));
    /** Returns the kept data that the run has displaced. */
    const dump = (number: number): readonly string[] => {
      const instant = cluster.leader().replica.time();
      const { revision } = view.records(SCHEDULE).get("nightly") ?? expect.unreachable();
      const ids = { jobIds: [job(number)], flowId: job(number), mayChangeAny: true };
      const times = { instant, nextAt: null, missedAt: null };
      run({ kind: "fire-schedule", name: "nightly", revision, cause: "asked", ...times, ...ids });
      const attempt = view.attempt(attemptId(job(number), 1)) ?? expect.unreachable();
      const report = reportOf(attempt, { end: "exited", exitCode: 0, finishedAt: instant });
      run({ kind: "report-attempts", reports: [report] });
      const blobs = [{ id: blobId(number), sizeBytes: LARGE, content: "files" } as const];
      const changes = { ...noChanges(node(1)), sealed: [{ attemptId: attempt.id, blobs }] };
      const usedBytes = Math.min(number, 4) * LARGE;
      const space = { ...NO_SPACE, usedBytes, limitBytes };
      return sync(1, { changes, space, excessBytes: Math.max(0, usedBytes - limitBytes) }).remove;
    };
    const alert = () => healthOf(view, "nightly", view.appliedAt).alerts[0]?.detail;
    return { ...started, dump, alert };
  }

  test("is warned before it loses a run, and then learns which", () => {
    const { view, dump, alert } = withDumps();

    const steps = [1, 2, 3, 4].map((number) => [dump(number), alert()]);

    expect(steps).toEqual([
      [[], undefined],
      [[], undefined],
      [[], expect.stringContaining("keep is at risk: kept runs use 300 MiB of 350 MiB on n1")],
      [[blobId(1)], expect.stringMatching(/^keep was not met: n1 deleted the files of \d{4}-/)],
    ]);
    const runs = [...view.records(SCHEDULED_RUN).values()];
    expect(runs.map(({ hasLostFiles }) => hasLostFiles === true)).toEqual([
      true,
      false,
      false,
      false,
    ]);
  });

  test.each([
    ["reports the loss of a run that was about to expire", 7_000, /^keep was not met/],
    ["does not report a run that had just expired", 5_000, /^keep is at risk/],
  ])("%s", (_, keepMillis, message) => {
    const { cluster, dump, alert } = withDumps({ keepMillis });
    const { replica } = cluster.leader();
    const fourthAt = replica.time() + 6_000;
    for (const number of [1, 2, 3]) dump(number);
    cluster.world.advance(fourthAt - replica.time());

    const removed = dump(4);

    expect([removed, alert()]).toEqual([[blobId(1)], expect.stringMatching(message)]);
  });

  test("is not at risk while another server has space for its runs", () => {
    const { sync, dump, alert } = withDumps();
    sync(2, { wantsCopies: false, space: { ...NO_SPACE, spareBytes: 10 * LARGE } });

    const removed = [1, 2, 3, 4].flatMap(dump);

    expect([removed, alert()]).toEqual([[], undefined]);
  });

  test("loses nothing to a disk that another program has filled", () => {
    const { cluster, sync, dump } = withDumps();
    for (const number of [1, 2]) dump(number);
    const low = { isDiskLow: true, space: { ...NO_SPACE, lackingDiskBytes: MIB, limitBytes } };

    sync(1, low);
    cluster.world.advance(20_000);

    expect(sync(1, low).remove).toEqual([]);
  });
});

describe("a job that exits with 0 on a node with a store of 200 MiB", () => {
  const space = { ...NO_SPACE, usedBytes: 2 * LARGE, limitBytes: 2 * LARGE };
  const retries = { ...specWith({}).retries, count: 1 };
  const after = (number: number) => ({ after: [{ job: job(number), when: "success" } as const] });

  function withStore(content: "uploads" | "files", sizeBytes = 2 * LARGE) {
    const started = startCluster();
    const { cluster, duties, view, sync, submit, produce } = started;
    const uploads = [{ id: uploadBlob(blobHash(blobId(1))), sizeBytes }];
    const changes =
      content === "files" ? produce(1, sizeBytes) : { ...noChanges(node(1)), uploads };
    sync(1, { changes, space });
    const start = (change: Partial<JobSpec> = {}): void => {
      const upload = content === "uploads" ? blobHash(blobId(1)) : "";
      submit(2, { artifacts: ["*"], require: ["node=n1"], retries, upload, ...change });
    };
    const finish = (artifactBytes: number) => {
      const attempt = view.attempt(attemptId(job(2), 1)) ?? expect.unreachable();
      duties.report([reportOf(attempt, { end: "exited", exitCode: 0, artifactBytes })], () => {});
      cluster.world.advance(100);
      return view.jobs.get(job(2))?.state;
    };
    return { ...started, start, finish };
  }

  test.each([
    ["uploads", 2 * LARGE, 10, "failed"],
    ["uploads", LARGE, LARGE + 1, "failed"],
    ["uploads", LARGE, LARGE, "completed"],
    ["files", 2 * LARGE, 2 * LARGE, "completed"],
    ["files", MIB, 2 * LARGE + 1, "failed"],
  ] as const)("with %s of %d bytes and artifacts of %d has %s", (content, used, bytes, state) => {
    const { view, start, finish } = withStore(content, used);
    start();

    expect(finish(bytes)).toBe(state);
    const detail = view.jobs.get(job(2))?.run?.detail;
    expect(detail?.includes("200 MiB (store-limit)")).toBe(state === "failed");
  });

  test("completes if another job waits for its artifacts", () => {
    const { start, submit, finish } = withStore("uploads");
    start();
    submit(3, after(2));

    expect(finish(3 * LARGE)).toBe("completed");
  });

  test("completes if object storage or another server takes its artifacts", () => {
    const [bucket, spacious, copying] = [
      withStore("uploads"),
      withStore("uploads"),
      withStore("uploads"),
    ];
    for (const { start } of [bucket, spacious, copying]) start();
    const state = { ...UNUSED_OBJECT_STORE, location: "s3://jobs/nl" };
    bucket.run({ kind: "set-object-store", state });
    spacious.sync(2, { space: { ...NO_SPACE, spareBytes: LARGE } });
    for (const number of [2, 3]) copying.sync(number, { space });

    expect(bucket.finish(LARGE)).toBe("completed");
    expect(spacious.finish(LARGE)).toBe("completed");
    expect(copying.finish(MIB)).toBe("completed");
  });

  test("gets the space of its inputs, unless another job needs them too", () => {
    const [alone, shared] = [withStore("files"), withStore("files")];
    for (const { start } of [alone, shared]) start(after(1));
    shared.submit(3, after(1));

    expect([alone.finish(LARGE), shared.finish(LARGE)]).toEqual(["completed", "failed"]);
  });

  test.each([
    ["uploads", {}, "failed"],
    ["files", after(1), "completed"],
  ] as const)("has the same outcome next to %s if it is sealed first", (content, spec, state) => {
    const { start, sync, finish } = withStore(content);
    start(spec);
    const blobs = [{ id: blobId(2), sizeBytes: LARGE, content: "files" } as const];
    const changes = { ...noChanges(node(1)), sealed: [{ attemptId: attemptId(job(2), 1), blobs }] };

    const { remove } = sync(1, { changes, space, excessBytes: LARGE });

    expect([remove, finish(LARGE)]).toEqual([[], state]);
  });
});

test("ordinary files with two copies spread to a new machine only if it has space", () => {
  const { cluster, run, send, sync, produce } = startCluster();
  sync(1, { changes: produce(1, MIB) });
  sync(2, { changes: { ...noChanges(node(2)), added: [blobId(1)] } });
  const copiesWith = (spareBytes: number) => {
    const received = send(3, { space: { ...NO_SPACE, spareBytes } });
    cluster.world.advance(100);
    return received[0]?.copies.map(({ id }) => id);
  };

  run({ kind: "register-node", node: { ...registration("n3"), rpcAddress: "b:1" } });

  expect(copiesWith(MIB - 1)).toEqual([]);
  expect(copiesWith(MIB)).toEqual([blobId(1)]);
});
