import { afterEach, beforeEach, describe, expect, test } from "bun:test";
import { ok, type Result } from "../../engine/lib/result.ts";
import { type BlobId, packBlob } from "../../engine/model/blobs/blob-id.ts";
import type { StoredBlob } from "../../engine/model/blobs/blob-sync.ts";
import type { NodeId } from "../../engine/model/ids.ts";
import type { BlobPage, KeptBlobs } from "../../engine/platform/blob-store.ts";
import type { Done } from "../../engine/platform/completion.ts";

/** The store of n1, which can reach n2 but not n3. */
export type BlobStoreCase = {
  readonly store: KeptBlobs;
  /** Stores the text on a node, behind the store's back. */
  readonly put: (nodeId: NodeId, text: string) => Promise<StoredBlob>;
  readonly damage: (nodeId: NodeId, blob: StoredBlob) => void;
  /** Runs an operation to its completion. */
  readonly complete: <T, E>(start: (done: Done<T, E>) => void) => Promise<Result<T, E>>;
  readonly dispose: () => void;
};

export const OWN = "n1" as NodeId;
export const PEER = "n2" as NodeId;
const DOWN = "n3" as NodeId;
const ABSENT = { id: packBlob("0".repeat(64)), sizeBytes: 1 };

/** What the keeper, the fetcher and the scrub rely on. */
export function describeBlobStore(name: string, create: () => BlobStoreCase): void {
  describe(`BlobStore: ${name}`, () => {
    let lab: BlobStoreCase;
    beforeEach(() => {
      lab = create();
    });
    afterEach(() => lab.dispose());

    describeContents(() => lab);
    describeTransfers(() => lab);
  });
}

function describeContents(current: () => BlobStoreCase): void {
  test("lists each blob once, with its size", async () => {
    const { store, put, complete } = current();
    const blobs = await Promise.all(Array.from({ length: 10 }, (_, at) => put(OWN, `blob ${at}`)));

    const listed: StoredBlob[] = [];
    for (let cursor: string | null = ""; cursor !== null;) {
      const from: string = cursor;
      const page = await complete<BlobPage, string>((done) => store.list(from, done));
      if (!page.ok) throw new Error(page.error);
      listed.push(...page.value.blobs);
      cursor = page.value.next;
    }

    expect(listed).toHaveLength(blobs.length);
    expect(new Set(listed)).toEqual(new Set(blobs));
  });

  test("removes a blob at once, and accepts a second removal", async () => {
    const { store, put } = current();
    const { id } = await put(OWN, "a");

    expect([store.remove(id), store.sizeOf(id), store.remove(id)]).toEqual([true, null, true]);
  });

  test("removes only the damaged copies that it verifies, whatever it found before", async () => {
    const { store, put, damage, complete } = current();
    const [good, bad] = [await put(OWN, "good"), await put(OWN, "bad")];
    const ids = [good.id, bad.id, ABSENT.id];
    const verify = () => complete((done) => store.verify(ids, done));
    expect(await verify()).toEqual(ok({ damaged: [], unreadable: [] }));

    damage(OWN, bad);

    expect(await verify()).toEqual(ok({ damaged: [bad.id], unreadable: [] }));
    expect(ids.map((id) => store.sizeOf(id))).toEqual([good.sizeBytes, null, null]);
  });
}

function describeTransfers(current: () => BlobStoreCase): void {
  const receive = (nodeId: NodeId, blobs: readonly StoredBlob[]) => {
    const { store, complete } = current();
    const source = { nodeId, address: "" };
    return complete<void, { readonly badCopies: readonly BlobId[] }>((done) =>
      store.receive({ source, blobs, attemptId: "", mayRelay: false }, done),
    );
  };

  test("receives an intact blob", async () => {
    const { store, put } = current();
    const blob = await put(PEER, "a");

    expect(await receive(PEER, [blob])).toEqual(ok(undefined));
    expect(store.sizeOf(blob.id)).toBe(blob.sizeBytes);
  });

  test("stores what a source delivers intact, and names its damaged and missing copies", async () => {
    const { store, put, damage } = current();
    const [good, bad] = [await put(PEER, "good"), await put(PEER, "bad")];
    damage(PEER, bad);
    const blobs = [bad, ABSENT, good];

    const received = await receive(PEER, blobs);

    expect(received.ok || new Set(received.error.badCopies)).toEqual(new Set([bad.id, ABSENT.id]));
    expect(blobs.map(({ id }) => store.sizeOf(id))).toEqual([null, null, good.sizeBytes]);
  });

  test("names no bad copy if the source does not respond", async () => {
    expect(await receive(DOWN, [ABSENT])).toMatchObject({ ok: false, error: { badCopies: [] } });
  });
}
