import { describe, expect, test } from "bun:test";
import { RecordTable } from "./record-table.ts";
import { SlotIndex } from "./slot-index.ts";

type Row = { readonly id: string; readonly value: number };

describe("a table of records", () => {
  test("finds every record by id, and iterates in insertion order", () => {
    const table = new RecordTable<string, Row>();
    // Ids of all lengths, near and far; enough of them that every shard has grown several times.
    const ids = Array.from({ length: 40_000 }, (_, i) => (i % 7 === 0 ? `x${i}` : longId(i)));

    const slots = ids.map((id, value) => table.set({ id, value }));

    expect(slots).toEqual(ids.map((_, i) => i));
    expect(table.size).toBe(ids.length);
    expect(ids.map((id) => table.get(id)?.value)).toEqual(slots);
    expect(ids.filter((id) => !table.has(id))).toEqual([]);
    expect([...table.keys()]).toEqual(ids);
    expect([...table.entries()][3]).toEqual([longId(3), { id: longId(3), value: 3 }]);
    expect([table.has("nobody"), table.get(""), table.get("x7.")]).toEqual([
      false,
      undefined,
      undefined,
    ]);
  });

  test("a replaced record keeps its position", () => {
    const table = new RecordTable<string, Row>();
    for (let value = 0; value < 2_000; value++) table.set({ id: `r${value}`, value });

    expect(table.set({ id: "r700", value: -1 })).toBe(700);

    expect(table.size).toBe(2_000);
    expect([table.at(700).value, table.get("r700")?.value]).toEqual([-1, -1]);
    expect([...table.values()].map(({ value }) => value).indexOf(-1)).toBe(700);
  });

  test("distinguishes ids with the same hash", () => {
    const table = new RecordTable<string, Row>();
    for (const [value, id] of SAME_HASH.entries()) {
      expect(table.get(id)).toBeUndefined();
      table.set({ id, value });
    }

    expect(SAME_HASH.map((id) => table.get(id)?.value)).toEqual([0, 1]);
  });
});

describe("the slot index", () => {
  /** How many records are read to find the last of these ids. */
  function reads(ids: readonly string[], seed: number): number {
    let count = 0;
    const index = new SlotIndex((slot) => {
      count += 1;
      return ids[slot] ?? "";
    }, seed);
    for (const [slot, id] of ids.entries()) index.add(id, slot);
    expect(index.find(ids.at(-1) ?? "")).toBe(ids.length - 1);
    return count;
  }

  test("hashes by its seed: ids that collide in one process do not in another", () => {
    expect(reads(SAME_HASH, 0)).toBe(2);
    expect(reads(SAME_HASH, 1)).toBe(1);
  });
});

/** Colliding ids for seed 0, found by search. Search again if the hash function changes. */
const SAME_HASH = ["a1qyxhbny266", "kkftc28hfp7r"];

const longId = (i: number): string => `${(i * 7919) % 100_003}`.padStart(12, "q");
