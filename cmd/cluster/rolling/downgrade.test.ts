import { expect, test } from "bun:test";
import { VERSION } from "../../cli/version.ts";
import { lostVotes } from "../../legacy/lost-votes.ts";
import { describeDowngrade } from "./downgrade.ts";

test("only a node of a later version makes a change a downgrade", () => {
  const others = ["", "dev", "1.0.0", VERSION].map((version) => ({ id: "n1", version }));

  expect(describeDowngrade(others)).toBeNull();
  expect(describeDowngrade([...others, { id: "w1", version: "100.0.0-rc.1" }])).toBe(
    `this nl (${VERSION}) is older than the nl of w1 (100.0.0-rc.1)`,
  );
});

test("an upgrade names the voters that share one of three or more machines", () => {
  const nodes = ["desk", "desk", "desk", "a", "b"].map((host, at) => ({
    id: `n${at + 1}`,
    labels: {},
    roles: ["server"],
    rpcAddress: `${host}:${at + 1}`,
  }));
  const members = nodes.map(({ id }) => ({ nodeId: id, role: "voter" }));

  expect(lostVotes(members, nodes).join()).toMatch(/all but one of n1, n2, n3 .* 2 of the 3/);
  expect(lostVotes(members.with(4, { nodeId: "n5", role: "learner" }), nodes)).toEqual([]);
  expect(lostVotes(members.slice(2), nodes)).toEqual([]);
});
