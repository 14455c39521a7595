import { expect, test } from "bun:test";
import type { BlobId } from "../../model/blobs/blob-id.ts";
import type { Index } from "../../model/ids.ts";
import { DeletedBlobs } from "./deleted-blobs.ts";

const ids = (prefix: string): BlobId[] =>
  Array.from({ length: 8_000 }, (_, at) => `${prefix}${at}.pack` as BlobId);

test("a holder gets every deletion that it has not seen, or else a gap", () => {
  const deleted = new DeletedBlobs(1 as Index);

  for (const [at, prefix] of ["a", "b", "c"].entries()) deleted.add(ids(prefix), (2 + at) as Index);

  expect([1, 2, 4].map((seen) => deleted.after(seen as Index))).toEqual([
    { deleted: [], hasGap: true },
    { deleted: [...ids("b"), ...ids("c")], hasGap: false },
    { deleted: [], hasGap: false },
  ]);
});
