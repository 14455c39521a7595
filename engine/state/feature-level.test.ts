import { expect, test } from "bun:test";
import { FEATURE_LEVEL, supportedLevel } from "../model/feature-level.ts";

test("a node with a hold level advertises that level, but never less than the cluster's", () => {
  const descriptions = [
    supportedLevel(null, 1),
    supportedLevel(1, 1),
    supportedLevel(1, FEATURE_LEVEL),
    supportedLevel(FEATURE_LEVEL + 1, 1),
  ];

  expect(descriptions).toEqual([FEATURE_LEVEL, 1, FEATURE_LEVEL, FEATURE_LEVEL]);
});
