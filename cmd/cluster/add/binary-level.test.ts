import { expect, test } from "bun:test";
import { reportedLevel } from "./binary-level.ts";

test.each([
  ["1.0.0", {}, 7],
  ["1.1.0", { protocol: 2 }, 8],
  ["1.2.0", { protocol: 3 }, 9],
  ["1.3.0", { protocol: 3, featureLevel: 10 }, 10],
])("the greeting of %s, %j, means feature level %d", (_, greeting, level) => {
  expect(reportedLevel(greeting)).toBe(level);
});
