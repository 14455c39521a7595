import { expect, test } from "bun:test";
import type { SpecRecord } from "../cluster-state.ts";
import { SpecCache } from "./spec-cache.ts";

test.each([
  [100, 2048],
  [128 * 1024, 512],
])("of specs with %d bytes, the newest %d are kept", (size, count) => {
  const cache = new SpecCache<number>();
  const bytes = new Uint8Array(size);
  const records = Array.from({ length: 3000 }, () => ({ bytes }) as SpecRecord);

  for (const [at, record] of records.entries()) cache.add(record, at);

  const kept = records.flatMap((record) => cache.get(record) ?? []);
  expect([kept.length, kept.at(-1)]).toEqual([count, 2999]);
});
