import { LARGE_BYTES } from "../../engine/model/blobs/store-limits.ts";
import { pipelined } from "../../engine/platform/pipelined.ts";
import { orFail } from "../cli/nl-failure.ts";
import { ARCHIVE_BYTES } from "./divide-files.ts";
import { requireFit } from "./large-upload.ts";
import type { Archive, DividedDirectory } from "./pack-directory.ts";
import {
  isFast,
  lacksCopy,
  put,
  QUERY,
  sendArchive,
  type Taken,
  type Transfer,
} from "./send-archive.ts";
import { SentArchives } from "./sent-archives.ts";

type Progress = { readonly archive: Archive; readonly taken: Taken };

/** Sends the archives that the cluster lacks. Returns false if one has no second copy. */
export async function sendDivided(
  transfer: Transfer,
  directory: DividedDirectory,
): Promise<boolean> {
  const sent = new SentArchives(directory);
  const query = async (archive: Archive, isOneOfMany: boolean): Promise<Progress> => {
    // A patch is passed on to the servers that have its base, so an empty one finds them.
    const patch = sent.has(archive.hash) ? { base: archive.hash, steps: [] } : undefined;
    const answer = await put({ ...archive, transfer, isOneOfMany }, { ...QUERY, patch });
    return { archive, taken: orFail(answer) };
  };
  const finish = async ({ archive, taken: start }: Progress): Promise<Progress> => {
    let taken = start;
    if (!taken.complete) {
      const content = await archive.read();
      const sending = { ...archive, transfer, content, taken, isOneOfMany: true };
      taken = await sendArchive(sending, sent.baseFor(content.index));
      sent.add(content.index);
    } else if (archive.index !== undefined) sent.add(archive.index);
    transfer.onProgress(archive.hash, archive.totalBytes);
    return { archive, taken };
  };
  const queries = directory.archives.map((archive) => () => query(archive, true));
  const starts = await Array.fromAsync(pipelined(queries));
  await requireSpace(transfer, starts);
  // The chunks of a large archive fill the link by themselves.
  const {
    small = [],
    large = [],
    complete = [],
  } = Object.groupBy(starts, ({ archive, taken }) => {
    if (taken.complete) return "complete";
    return archive.totalBytes > ARCHIVE_BYTES ? "large" : "small";
  });
  const ends: Progress[] = [];
  for (const start of [...complete, ...large]) ends.push(await finish(start));
  const requests = small.map((start) => () => finish(start));
  for await (const end of pipelined(requests, { mayOverlap: () => isFast(transfer) }))
    ends.push(end);
  sent.forgetReplaced();
  // The store has been making the missing copies meanwhile, so they are awaited only now.
  for (const { archive } of ends.filter(({ taken }) => lacksCopy(taken))) {
    if (lacksCopy((await query(archive, false)).taken)) return false;
  }
  return true;
}

/** Each archive alone may fit where their sum does not. */
async function requireSpace(
  { client, path }: Transfer,
  starts: readonly Progress[],
): Promise<void> {
  const unsent = starts.filter(({ taken }) => taken.offset === 0);
  const bytes = unsent.reduce((sum, { archive }) => sum + archive.totalBytes, 0);
  if (bytes > LARGE_BYTES) await requireFit(client, path, bytes);
}
