import { expect, test } from "bun:test";
import { admits, recentArtifacts } from "./new-artifacts.ts";
import { artifactsOf, type Items, NOW, storeOf } from "./testing/store-of.ts";

const LIMIT = { limitBytes: 100, followsDisk: false };
const KEPT = { run: { owner: "bob", schedule: "nightly", bytes: 90 } };

test.each<[string, Items, { isKept?: boolean; followsDisk?: boolean }, number]>([
  ["in an empty store", {}, {}, 100],
  ["if the limit follows the disk", {}, { followsDisk: true }, 200],
  ["next to ordinary data", { old: { bytes: 90 } }, {}, 100],
  ["next to their owner's needed data", { input: { claim: "needed" }, old: {} }, {}, 90],
  ["next to another user's needed data", { input: { claim: "needed", owner: "bob" } }, {}, 100],
  ["that a job already needs", { new: { claim: "needed" } }, {}, 100],
  ["next to protected kept data", KEPT, {}, 25],
  ["of a kept run next to kept data", KEPT, { isKept: true }, 100],
])("the largest artifacts that are admitted %s", (_, items, options, mostBytes) => {
  const { isKept = false, followsDisk = false } = options;

  const admitted = [mostBytes, mostBytes + 1].map((bytes) =>
    admits(storeOf(items), { ...LIMIT, followsDisk }, { id: "new", owner: "ann", bytes, isKept }),
  );

  expect(admitted).toEqual([true, false]);
});

test.each<[string, Items[string], readonly string[], string]>([
  ["ordinary", {}, ["older", "newer"], "newer"],
  ["kept", { schedule: "nightly" }, ["older"], "newer"],
  ["needed", { claim: "needed" }, ["older"], "older"],
  ["too large for the store", { bytes: 101 }, ["older"], "older"],
])("the recent artifacts if the newest are %s", (_, fields, ids, newest) => {
  const newer = { owner: "bob", ...artifactsOf(1), ...fields };

  const { ordinary, pinnedId } = recentArtifacts(
    storeOf({ older: artifactsOf(2), newer }),
    LIMIT,
    NOW,
  );

  expect(ordinary.map(({ id }) => id)).toEqual([...ids]);
  expect(pinnedId).toBe(newest);
});
