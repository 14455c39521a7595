import { afterEach, beforeEach, expect, spyOn, test } from "bun:test";
import type { Index, Term } from "../model/ids.ts";
import { readIdentity } from "./data-directory.ts";
import { LogTables } from "./log-tables.ts";
import { MarkFile } from "./mark-file.ts";
import {
  BOOTSTRAP,
  entry,
  hardState,
  job,
  logIn,
  must,
  openLogIn,
  Scratch,
} from "./testing/scratch-log.ts";

let scratch: Scratch;
let restore = (): void => {};

beforeEach(() => {
  scratch = new Scratch();
});
afterEach(() => {
  restore();
  scratch.remove();
});

test("a change of store ID leaves the old or the new ID, wherever a crash occurs", () => {
  const log = openLogIn(scratch.directory);
  must(log.write([job({ hardState: hardState(3, 2, 2), entries: [entry(2, 3)] })]));
  const images = imagesFromNow();

  const snapshot = { ...BOOTSTRAP, index: 2 as Index, term: 3 as Term };
  const recovery = { hardState: hardState(4, 1, 3), entries: [entry(3, 4)], snapshot };
  must(log.writeAsStore("another", [job(recovery)]));
  restore();
  const found = images.map(bootedFrom);

  const former = { stores: ["store-of-n1", "store-of-n1"], lastIndex: 2, damaged: false };
  const recovered = { stores: ["another", "another"], lastIndex: 3, damaged: false };
  const firstRecovered = found.findIndex(({ lastIndex }) => lastIndex === 3);
  expect(firstRecovered).toBeGreaterThan(0);
  // At least the transaction's, and the one after the mark's.
  expect(found.length - firstRecovered).toBeGreaterThan(1);
  expect(found).toEqual(found.map((_, at) => (at < firstRecovered ? former : recovered)));
});

/** Captures the directory after each durable write. */
function imagesFromNow(): readonly string[] {
  const images: string[] = [];
  const { transact } = LogTables.prototype;
  const { write } = MarkFile.prototype;
  const onTransaction = spyOn(LogTables.prototype, "transact").mockImplementation(function (
    this: LogTables,
    work,
  ) {
    transact.call(this, work);
    images.push(scratch.copy());
  });
  const onMark = spyOn(MarkFile.prototype, "write").mockImplementation(function (
    this: MarkFile,
    mark,
  ) {
    write.call(this, mark);
    images.push(scratch.copy());
  });
  restore = () => {
    onTransaction.mockRestore();
    onMark.mockRestore();
  };
  return images;
}

/** The store ID as reported before startup and while running, and the log's contents. */
function bootedFrom(image: string) {
  const before = must(readIdentity(image)).storeId;
  const log = logIn(image);
  const { lastIndex, damaged } = must(log.boot());
  const running = must(readIdentity(image)).storeId;
  must(log.close());
  return { stores: [before, running], lastIndex: Number(lastIndex), damaged };
}
