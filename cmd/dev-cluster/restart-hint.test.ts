import { expect, test } from "bun:test";
import { describeTolerance } from "../cluster/cluster-members.ts";
import { restartHint } from "./restart-hint.ts";

test("nl node start is suggested only for local nodes", () => {
  expect(restartHint("n2", ["n1", "n2"])).toBe("nl node start n2");
  expect(restartHint("n4", ["n1", "n2"])).toBe("start the agent on the machine of n4");
});

test("fault tolerance counts unresponsive nodes as already failed", () => {
  expect(describeTolerance(3)).toBe("3 voters: 1 may fail");
  expect(describeTolerance(3, 1)).toBe("! 3 voters, 1 not responding: no other may fail");
  expect(describeTolerance(5, 1)).toContain("1 more may fail");
});
