import { ARCHIVES_MAX } from "../../engine/model/blobs/divided-upload.ts";

/**
 * Divides the sorted files of a directory into archives (ADR-0128). A file above the size limit
 * stands alone. Any other range above it is cut before the file whose name has the highest hash, and
 * so are its two sides in turn.
 *
 * The result depends only on names and sizes, so it is the same on every machine. An edit can split
 * its own archive or join it to its neighbours, and moves no other cut. The exception is an edit that
 * changes the limit, which doubles until there are at most `ARCHIVES_MAX` archives.
 *
 * For example, a to e have 0.9 MB each, and d has the highest hash: [a b c] [d e]. If a grows to 1.5 MB,
 * the first range is cut before b or c, and [d e] stays.
 *
 * Stored schedules have the hashes that follow from these rules. If a rule or constant changes,
 * `nl apply` reports them as changed.
 */

type File = { readonly name: string; readonly size: number };

/** Three nodes store less than 10 MB for an edit. */
export const ARCHIVE_BYTES = 3_000_000;
/** A smaller directory gains less than the additional calls cost. */
const DIVIDED_BYTES_MIN = 8 * 1024 * 1024;
const HEADER_AND_PADDING_BYTES = 1024;
/** Even an empty file takes time to unpack. */
const FILE_BYTES_MIN = 4096;

const weightOf = (files: readonly File[]): number =>
  files.reduce(
    (sum, { size }) => sum + Math.max(FILE_BYTES_MIN, size + HEADER_AND_PADDING_BYTES),
    0,
  );

export const isWorthDividing = (files: readonly File[]): boolean =>
  weightOf(files) >= DIVIDED_BYTES_MIN;

export function divideFiles<F extends File>(files: readonly F[]): readonly (readonly F[])[] {
  const ranked = files.map((file) => ({ file, rank: Bun.hash.xxHash32(file.name) }));
  for (let limit = ARCHIVE_BYTES; ; limit *= 2) {
    const archives = aroundLargeFiles(ranked, limit).flatMap((range) => divideRange(range, limit));
    if (archives.length <= ARCHIVES_MAX) return archives;
  }
}

type Ranked<F> = { readonly file: F; readonly rank: number };

function aroundLargeFiles<F extends File>(all: readonly Ranked<F>[], limit: number): Ranked<F>[][] {
  const ranges: Ranked<F>[][] = [[]];
  for (const one of all) {
    if (one.file.size > limit) ranges.push([one], []);
    else ranges.at(-1)?.push(one);
  }
  return ranges.filter(({ length }) => length > 0);
}

function divideRange<F extends File>(range: readonly Ranked<F>[], limit: number): F[][] {
  const files = range.map(({ file }) => file);
  if (files.length === 1 || weightOf(files) <= limit) return [files];
  const cut = range.indexOf(
    range.slice(1).reduce((best, one) => (one.rank > best.rank ? one : best)),
  );
  return [range.slice(0, cut), range.slice(cut)].flatMap((side) => divideRange(side, limit));
}
