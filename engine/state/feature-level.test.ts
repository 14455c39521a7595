import { expect, test } from "bun:test";
import { FEATURE_LEVEL, supportedLevel } from "./feature-level.ts";

test("a node with a hold level advertises that level, but never less than the cluster's", () => {
  const said = [
    supportedLevel(null, 1),
    supportedLevel(1, 1),
    supportedLevel(1, FEATURE_LEVEL),
    supportedLevel(FEATURE_LEVEL + 1, 1),
  ];

  expect(said).toEqual([FEATURE_LEVEL, 1, FEATURE_LEVEL, FEATURE_LEVEL]);
});
