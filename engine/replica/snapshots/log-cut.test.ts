import { expect, test } from "bun:test";
import type { Index } from "../../model/ids.ts";
import { LogCut } from "./log-cut.ts";

const KIB = 1024;
const MIB = 1024 * KIB;

/** Bytes retained from a log of the given length: by default, and for a lagging member. */
function keptOf(entries: number, entryBytes: number) {
  const cut = new LogCut(10_000);
  for (let index = 1; index <= entries; index++) cut.note(index as Index, entryBytes);
  const { keepFrom, serveFrom } = cut.before(entries as Index);
  const bytesFrom = (first: Index): number => (entries + 1 - first) * entryBytes;
  return { kept: bytesFrom(keepFrom), served: bytesFrom(serveFrom) };
}

test("keeps the configured number of small entries, and a million for a lagging member", () => {
  expect(keptOf(1_500_000, 100)).toEqual({ kept: 10_000 * 100, served: 1_000_000 * 100 });
});

test("keeps 128 MiB of large entries, and 1 GiB for a lagging member", () => {
  const { kept, served } = keptOf(100_000, 100 * KIB);

  expect(kept).toBeWithin(115 * MIB, 128 * MIB + 1);
  expect(served).toBeWithin(920 * MIB, 1024 * MIB + 1);
});

test("keeps all of a shorter log", () => {
  expect(keptOf(100, KIB)).toEqual({ kept: 100 * KIB, served: 100 * KIB });
});
