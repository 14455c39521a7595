import { describe, expect, test } from "bun:test";
import { blobHash, OBJECT_STORE } from "../../model/blobs/blob-id.ts";
import { noChanges } from "../../model/blobs/blob-sync.ts";
import type { UnixMillis } from "../../model/ids.ts";
import type { BlobRecord } from "../../state/blobs/blob.ts";
import { blobId, MIB, StoredData } from "../../state/testing/stored-data.ts";
import { node } from "../../state/testing/test-cluster.ts";
import { LEADER_DEFAULTS } from "../settings.ts";
import { chooseTrimmed, type TrimInput } from "./choose-trimmed.ts";
import { Holdings } from "./holdings.ts";

const NOTHING = { redundant: [], trimmed: [], moves: [], heldBack: [] };
const HOUR = 3_600_000;
const BOB = { user: "bob" };

/** The decision for n1 when no result is new any more, with job numbers in place of blobs. */
function choose({ state: view, now }: StoredData, input: Partial<TrimInput>) {
  const { redundant, trimmed, moves, heldBack } = chooseTrimmed({
    view,
    now: (now + HOUR) as UnixMillis,
    settings: LEADER_DEFAULTS,
    limitBytes: Infinity,
    followsDisk: false,
    isSafe: () => false,
    suspects: new Set(),
    holdings: new Holdings(view, node(1)),
    excessBytes: 0,
    lackingDiskBytes: 0,
    isCopyDue: () => false,
    spareBytes: new Map(),
    moving: new Set(),
    mayMove: () => true,
    ...input,
  });
  const number = ({ id }: BlobRecord): number => Number(blobHash(id));
  return {
    redundant: redundant.map(number),
    trimmed: trimmed.map(number),
    moves: moves.map(({ blob, target }) => `${number(blob)} to ${target}`),
    heldBack,
  };
}

describe("redundant copies", () => {
  function withCopies(): StoredData {
    const cluster = new StoredData();
    cluster.setObjectStore();
    cluster.store(1, MIB, { copies: [node(2)] });
    cluster.store(2, MIB, { copies: [OBJECT_STORE] });
    cluster.store(3, MIB, { copies: [node(2), node(3)] });
    return cluster;
  }

  test("are dropped before older data, and only as many as are lacking", () => {
    const cluster = withCopies();

    expect(choose(cluster, { excessBytes: 1 })).toEqual({ ...NOTHING, redundant: [2] });
    expect(choose(cluster, { excessBytes: 2 * MIB })).toEqual({ ...NOTHING, redundant: [2, 3] });
    expect(choose(cluster, { excessBytes: 2 * MIB + 1 }).trimmed).toEqual([1]);
  });

  test("that a job needs are dropped after the others, but before any other data", () => {
    const cluster = withCopies();
    cluster.consume("alice", 4, [2]);

    expect(choose(cluster, { excessBytes: 2 * MIB })).toEqual({ ...NOTHING, redundant: [3, 2] });
  });

  test("do not rely on failing object storage, or on a node that is silent or lost", () => {
    const cluster = withCopies();
    cluster.setObjectStore("access denied");

    const silent = choose(cluster, { excessBytes: MIB, suspects: new Set([node(3)]) });
    cluster.mark(3, "lost");

    expect([silent.redundant, choose(cluster, { excessBytes: MIB }).redundant]).toEqual([[], []]);
  });
});

describe("other data", () => {
  test("is taken from the user who stores the most, oldest first, until another stores more", () => {
    const cluster = new StoredData();
    cluster.store(1, MIB);
    cluster.store(2, 1.5 * MIB);
    for (const number of [3, 4, 5, 6]) cluster.store(number, MIB, BOB);

    expect(choose(cluster, { excessBytes: 2 * MIB }).trimmed).toEqual([3, 4]);
    expect(choose(cluster, { excessBytes: 3 * MIB }).trimmed).toEqual([3, 4, 1]);
  });

  test("is as old as its job, however late its copy has reached the node", () => {
    const cluster = new StoredData();
    for (const number of [1, 2]) cluster.store(number, MIB);
    const holdings = new Holdings(cluster.state, node(2));

    for (const id of [blobId(2), blobId(1)]) {
      cluster.run({ kind: "record-blobs", ...noChanges(node(2)), added: [id] });
      holdings.update(cluster.state, id);
    }

    expect(choose(cluster, { holdings, excessBytes: MIB }).trimmed).toEqual([1]);
  });

  test("is as old as its job, however late the job's end is reported", () => {
    const cluster = new StoredData();
    cluster.submitAs("alice", 1, { artifacts: ["*"] });
    cluster.assign(1);
    const attempt = cluster.newest(1);
    const finishedAt = cluster.now;
    const blobs = [{ id: blobId(1), sizeBytes: MIB, content: "files" }] as const;
    const sealed = [{ attemptId: attempt.id, blobs }];
    cluster.wait(1_000);
    cluster.store(2, MIB);
    const holdings = new Holdings(cluster.state, node(1));
    cluster.wait(1_000);
    cluster.run({ kind: "record-blobs", ...noChanges(node(1)), sealed });
    holdings.update(cluster.state, blobId(1));

    cluster.reportAttempt(attempt, { end: "exited", exitCode: 0, finishedAt });
    holdings.updateAges(cluster.state, attempt.id);

    expect(choose(cluster, { holdings, excessBytes: MIB }).trimmed).toEqual([1]);
  });

  test("is cut before any is deleted, if it is large output", () => {
    const cluster = new StoredData();
    cluster.store(1, MIB);
    cluster.store(2, MIB, { content: "output" });

    expect(choose(cluster, { excessBytes: MIB / 2 }).trimmed).toEqual([2]);
    expect(choose(cluster, { excessBytes: MIB }).trimmed).toEqual([2, 1]);
  });

  test("stays if a larger blob that must be deleted anyway frees enough", () => {
    const cluster = new StoredData();
    cluster.store(1, 100);
    cluster.store(2, 10 * MIB);

    expect(choose(cluster, { excessBytes: 5 * MIB }).trimmed).toEqual([2]);
  });

  test("frees a whole block, however small it is", () => {
    const cluster = new StoredData();
    for (const number of [1, 2]) cluster.store(number, 10);

    expect(choose(cluster, { excessBytes: 4096 }).trimmed).toEqual([1]);
  });

  test("is deleted for a low disk only if that ends the shortage", () => {
    const cluster = new StoredData();
    for (const number of [1, 2]) cluster.store(number, MIB);

    expect(choose(cluster, { lackingDiskBytes: MIB }).trimmed).toEqual([1]);
    expect(choose(cluster, { lackingDiskBytes: 3 * MIB }).trimmed).toEqual([]);
    expect(choose(cluster, { lackingDiskBytes: 3 * MIB, excessBytes: 1 }).trimmed).toEqual([1]);
  });

  test("is kept on a low disk if only whole blocks would end the shortage, because it may be bundled", () => {
    const cluster = new StoredData();
    for (const number of [1, 2, 3]) cluster.store(number, 300);

    expect(choose(cluster, { lackingDiskBytes: 900 }).trimmed).toEqual([1]);
    expect(choose(cluster, { lackingDiskBytes: 901 }).trimmed).toEqual([]);
  });

  test("is kept on a disk that something else has filled, however many blobs there are", () => {
    const cluster = new StoredData();
    cluster.store(1, MIB / 8, { content: "output" });
    const holdings = new Holdings(cluster.state, node(1));
    const [user] = holdings.users();
    for (let number = 2; number <= 10_240; number++)
      for (const held of [user, user?.sources.get("")])
        held?.blobs.put(cluster.state, { ...cluster.blob(1), id: blobId(number) });

    expect(choose(cluster, { holdings, lackingDiskBytes: 1280 * MIB }).trimmed).toHaveLength(250);
    expect(choose(cluster, { holdings, lackingDiskBytes: 1281 * MIB }).trimmed).toHaveLength(0);
  });

  test("is moved to a server that has space for it, if it is the last copy", () => {
    const cluster = new StoredData();
    for (const number of [1, 2]) cluster.store(number, MIB);
    const input = { excessBytes: 2 * MIB, spareBytes: new Map([[node(2), 1.5 * MIB]]) };

    expect(choose(cluster, input)).toEqual({ ...NOTHING, moves: ["1 to n2"], trimmed: [2] });
    expect(choose(cluster, { excessBytes: MIB, moving: new Set([blobId(1)]) })).toEqual(NOTHING);
  });
});

describe("spared data", () => {
  function withLargeUser(): StoredData {
    const cluster = new StoredData();
    cluster.store(1, 10 * MIB);
    for (const number of [2, 3, 4]) cluster.store(number, 8 * MIB, BOB);
    return cluster;
  }

  test("costs no user anything while its second copy is made", () => {
    const isCopyDue = ({ id }: BlobRecord): boolean => id !== blobId(1);

    expect(choose(withLargeUser(), { excessBytes: 18 * MIB, isCopyDue })).toEqual(NOTHING);
  });

  test("holds back its owner if a job needs it, and costs other users nothing", () => {
    const cluster = withLargeUser();
    cluster.consume("bob", 5, [2, 3, 4]);

    const heldBack = ["user/bob"];
    expect(choose(cluster, { excessBytes: 18 * MIB })).toEqual({ ...NOTHING, heldBack });
    expect(choose(cluster, { excessBytes: 25 * MIB }).trimmed).toEqual([1]);
  });

  test("costs its owner nothing on a low disk that only other users' data could free", () => {
    const cluster = withLargeUser();
    for (const number of [5, 6]) cluster.store(number, 300, BOB);
    cluster.consume("bob", 7, [2, 3, 4]);

    expect(choose(cluster, { lackingDiskBytes: 600 }).trimmed).toEqual([5]);
    expect(choose(cluster, { lackingDiskBytes: 601 }).trimmed).toEqual([]);
  });

  test("does not keep a low disk from being freed by a user who stores more", () => {
    const cluster = withLargeUser();
    cluster.consume("bob", 5, [2]);

    expect(choose(cluster, { lackingDiskBytes: 26 * MIB }).trimmed).toEqual([3, 4, 1]);
  });

  test("holds back no user while its owner has enough other data", () => {
    const cluster = withLargeUser();
    cluster.consume("bob", 5, [2, 3]);

    expect(choose(cluster, { excessBytes: MIB })).toEqual({ ...NOTHING, trimmed: [4] });
  });
});
