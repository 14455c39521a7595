import { expect, test } from "bun:test";
import type { Node } from "../../engine/client/client.ts";
import { ok } from "../../engine/lib/result.ts";
import type { WaitLimit } from "../cli/input/wait-timeout.ts";
import { becomesDrained } from "./drain.ts";

test.each([
  ["alive", "no other server could take a copy, so only n2 has 1 upload"],
  ["lost", "n2 is lost, and no available node has 1 upload"],
])("a drain names the data that remains on a node that is %s", async (liveness, expected) => {
  const node = { id: "n2", eligibility: "drained", liveness, uncopiedData: "1 upload" } as Node;
  const limit: WaitLimit = { signal: new AbortController().signal, within: (work) => work };
  const warnings: string[] = [];

  await becomesDrained(
    { listNodes: async () => ok({ nodes: [node], index: 1 }) },
    { nodeId: "n2", limit, onLeft: () => {}, onUncopied: (text) => void warnings.push(text) },
  );

  expect(warnings).toEqual([expected]);
});
