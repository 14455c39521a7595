import { expect, test } from "bun:test";
import { BodyGate } from "./body-gate.ts";

const MIB = 1024 ** 2;

test("rejects large bodies beyond a share of the memory, until others have been handled", () => {
  const gate = new BodyGate(512 * MIB);

  const uploads = Array.from({ length: 7 }, () => gate.enter(10_000 * MIB));

  expect(uploads).not.toContain(null);
  expect(gate.enter(3 * MIB)).toBeNull();
  expect(gate.enter(1_000)).not.toBeNull();
  uploads[0]?.();
  expect(gate.enter(4 * MIB)).not.toBeNull();
});

test("accepts a job's document during any number of uploads", () => {
  const gate = new BodyGate(512 * MIB);

  for (let i = 0; i < 100; i++) gate.enter(10_000 * MIB);

  expect(gate.enter(MIB / 4)).not.toBeNull();
});

test("the smallest server accepts the largest body", () => {
  expect(new BodyGate(0).enter(4 * MIB)).not.toBeNull();
});
