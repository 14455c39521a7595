import { expect, test } from "bun:test";
import { restartHint } from "./restart-hint.ts";

test("a node is started on its own machine", () => {
  expect(restartHint("n2", ["n1", "n2"])).toBe("nl node start n2");
  expect(restartHint("n4", ["n1", "n2"])).toBe("on its machine, run nl node start n4");
});
