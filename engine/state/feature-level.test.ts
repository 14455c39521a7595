import { expect, test } from "bun:test";
import { FEATURE_LEVEL, OLDEST_LEVEL, supportedLevel } from "../model/feature-level.ts";

test("a node with a hold level advertises that level, but never less than the cluster's", () => {
  const descriptions = [
    supportedLevel(null, OLDEST_LEVEL),
    supportedLevel(OLDEST_LEVEL, OLDEST_LEVEL),
    supportedLevel(OLDEST_LEVEL, FEATURE_LEVEL),
    supportedLevel(FEATURE_LEVEL + 1, OLDEST_LEVEL),
  ];

  expect(descriptions).toEqual([FEATURE_LEVEL, OLDEST_LEVEL, FEATURE_LEVEL, FEATURE_LEVEL]);
});
