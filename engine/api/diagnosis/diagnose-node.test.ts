import { expect, test } from "bun:test";
import { failWith } from "../../model/error-code.ts";
import type { LeaderLink } from "../../platform/leader-link.ts";
import type { Caller } from "../pipeline/caller.ts";
import type { ApiContext } from "../pipeline/context.ts";
import { checkNode } from "./diagnose-node.ts";

test.each([
  ["a frozen node", "indefinite", "node n2 does not respond to n1"],
  ["a node that rejects the caller", "forbidden", "its own error"],
] as const)("the error of %s states the cause", async (_, code, message) => {
  const nodes = new Map([["n2", { id: "n2", labels: {} }]]);
  const call: LeaderLink["call"] = (_node, _call, done) => done(failWith(code, "its own error"));
  const context = { nodeId: "n1", replica: { view: { nodes } }, leaderLink: { call } };
  const caller = { principal: { kind: "user", name: "olga", role: "admin" }, credential: null };

  const answer = await checkNode(context as unknown as ApiContext, caller as Caller, {
    nodeId: "n2",
  });

  expect(answer).toMatchObject({ error: { message } });
});
