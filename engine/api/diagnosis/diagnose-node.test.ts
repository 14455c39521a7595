import { expect, test } from "bun:test";
import { failWith } from "../../model/error-code.ts";
import { EVENTS_LEVEL } from "../../model/feature-level.ts";
import type { LeaderLink } from "../../platform/leader-link.ts";
import type { Caller } from "../pipeline/caller.ts";
import type { ApiContext } from "../pipeline/context.ts";
import { checkNode } from "./diagnose-node.ts";

const OLDER = "node n2 runs nl 1.1.0, which cannot be diagnosed remotely";

test.each([
  ["an older worker", EVENTS_LEVEL - 1, "refused", OLDER],
  ["an older server", EVENTS_LEVEL - 1, "forbidden", OLDER],
  ["a frozen node", EVENTS_LEVEL - 1, "indefinite", "node n2 does not respond to n1"],
  ["a node that rejects the caller", EVENTS_LEVEL, "forbidden", "its own error"],
] as const)("the error of %s states the cause", async (_, featureLevel, code, message) => {
  const nodes = new Map([["n2", { id: "n2", labels: {}, version: "1.1.0", featureLevel }]]);
  const call: LeaderLink["call"] = (_node, _call, done) => done(failWith(code, "its own error"));
  const context = { nodeId: "n1", replica: { view: { nodes } }, leaderLink: { call } };
  const caller = { principal: { kind: "user", name: "olga", role: "admin" }, credential: null };

  const answer = await checkNode(context as unknown as ApiContext, caller as Caller, {
    nodeId: "n2",
  });

  expect(answer).toMatchObject({ error: { message } });
});
