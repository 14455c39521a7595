import { expect, test } from "bun:test";
import { missingQuorum } from "./missing-quorum.ts";

test("detects that too few nodes are running for a quorum", () => {
  expect(missingQuorum({ nodes: 3, voters: 3, running: 1 })).toEqual({ quorum: 2, all: 3 });
  expect(missingQuorum({ nodes: 3, voters: 3, running: 2 })).toBeNull();
  expect(missingQuorum({ nodes: 5, voters: 5, running: 2 })).toEqual({ quorum: 3, all: 5 });
  expect(missingQuorum({ nodes: 3, voters: null, running: 0 })).toEqual({ quorum: 2, all: 3 });
});

test("a recovered single voter does not need the nodes whose directories remain", () => {
  expect(missingQuorum({ nodes: 3, voters: null, running: 1 })).toBeNull();
  expect(missingQuorum({ nodes: 3, voters: 1, running: 1 })).toBeNull();
  expect(missingQuorum({ nodes: 3, voters: 1, running: 0 })).toEqual({ quorum: 1, all: 1 });
});
