import { expect, test } from "bun:test";
import { toleranceOf } from "../cluster/cluster-members.ts";
import { restartHint } from "./restart-hint.ts";

test("only a node of this machine is started by a command that is typed here", () => {
  expect(restartHint("n2", ["n1", "n2"])).toBe("nl node start n2");
  expect(restartHint("n4", ["n1", "n2"])).toBe("start its agent on the machine of n4");
});

test("how many may fail is counted from now: who does not answer has failed already", () => {
  expect(toleranceOf(3)).toBe("3 voters: 1 may fail");
  expect(toleranceOf(3, 1)).toBe("! 3 voters, 1 not responding: no other may fail");
  expect(toleranceOf(5, 1)).toContain("1 more may fail");
});
