import { edenGC, fullGC, heapStats } from "bun:jsc";
import { expect, test } from "bun:test";
import { TransientMap } from "./transient-map.ts";

const ENTRIES = 50_000;
const AT_ONCE = 64;

test("keeps its entries in order after many insertions and deletions", () => {
  const map = new TransientMap<number, string>();

  for (let i = 0; i < ENTRIES; i++) {
    map.set(i, `value ${i}`);
    if (i >= AT_ONCE) expect(map.delete(i - AT_ONCE)).toBe(true);
  }

  expect(map.size).toBe(AT_ONCE);
  expect(map.delete(0)).toBe(false);
  expect(map.get(ENTRIES - 1)).toBe(`value ${ENTRIES - 1}`);
  expect([...map].map(([key]) => key)).toEqual(
    Array.from({ length: AT_ONCE }, (_, i) => ENTRIES - AT_ONCE + i),
  );
});

test("allows deleting each entry during iteration", () => {
  const map = new TransientMap<number, number>();
  for (let i = 0; i < ENTRIES; i++) map.set(i, i);

  const seen: number[] = [];
  for (const [key] of map) {
    seen.push(key);
    map.delete(key);
  }

  expect(seen).toHaveLength(ENTRIES);
  expect(map.size).toBe(0);
});

test("deleted entries are freed by a young collection", () => {
  const map = new TransientMap<number, readonly string[]>();
  const comeAndGo = (): void => {
    for (let i = 0; i < ENTRIES; i++) {
      map.set(i, [`value ${i}`]);
      map.delete(i - AT_ONCE);
    }
  };
  const arrays = (): number => heapStats().objectTypeCounts["Array"] ?? 0;
  comeAndGo();
  fullGC();
  const before = arrays();

  comeAndGo();
  edenGC();

  expect(arrays() - before).toBeLessThan(ENTRIES / 20);
});
