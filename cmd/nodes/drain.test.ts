import { expect, test } from "bun:test";
import type { Node } from "../../engine/client/client.ts";
import { ok } from "../../engine/lib/result.ts";
import { leaveMillis, quorumWarning } from "../../engine/model/node/drain-request.ts";
import { createWaitLimit, type WaitLimit } from "../cli/input/wait-timeout.ts";
import type { World } from "../cli/world.ts";
import { becomesDrained, findNode, watchDrain } from "./drain.ts";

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

test.each([
  [["n1"], "up", ""],
  [["n1"], "down", "stopping n1 would lose the quorum: 1 of 3 voters would be left (down: n3)"],
  [["n3", "w1"], "down", ""],
  [["n1", "n2"], "up", "stopping n1, n2 would lose the quorum: 1 of 3 voters would be left"],
])("a drain of %p while n3 is %s warns: %p", (stopping, third, expected) => {
  const voters = ["n1", "n2", "n3"].map((nodeId) => ({
    nodeId,
    isUp: nodeId !== "n3" || third === "up",
  }));

  expect(quorumWarning(voters, stopping)).toBe(expected);
});

test("a host name names its node, unless it has several", () => {
  const nodes = ["one", "two", "two"].map(
    (host, at) => ({ id: `n${at + 1}`, labels: { "nl.host": host } }) as unknown as Node,
  );

  expect(findNode(nodes, "one").id).toBe("n1");
  expect(() => findNode(nodes, "two")).toThrow("host two has several nodes");
});

test("no call is sent after the wait has ended", async () => {
  const node = { id: "n1", eligibility: "draining", running: 1, assigned: 0 } as Node;
  const timeout = new AbortController();
  let calls = 0;
  const listNodes = async () => ok({ nodes: [node], index: ++calls });
  const onLeft = (): void => queueMicrotask(() => timeout.abort());
  const limit = createWaitLimit(timeout.signal);

  await becomesDrained({ listNodes }, { nodeId: "n1", limit, onLeft, onUncopied: () => {} });

  expect(calls).toBe(1);
});

test("a node whose death is noticed during its drain is reported once", async () => {
  const states = [
    { status: "draining", eligibility: "draining" },
    { status: "down", eligibility: "draining" },
    { status: "down", eligibility: "drained" },
  ].map((state) => ({ id: "n2", running: 0, assigned: 0, ...state }) as Node);
  const listNodes = async () => ok({ nodes: states.splice(0, 1), index: 1 });
  const lines: string[] = [];
  const world = { env: {}, err: (text: string) => void lines.push(text) } as World;
  // The pause between two polls is not awaited.
  const within: WaitLimit["within"] = (work) => Promise.race([work, Bun.sleep(0).then(() => null)]);
  const limit = { signal: new AbortController().signal, within };

  await watchDrain({ listNodes }, { nodeId: "n2", world, limit });

  expect(lines.filter((line) => line.includes("down"))).toEqual(["warning: n2 is down\n"]);
});

test("a drain that waits for a lost node names the way out", async () => {
  const node = { id: "w1", eligibility: "draining", liveness: "lost", running: 1, assigned: 0 };
  const reported = new AbortController();
  const onLeft = (left: string): void => reported.abort(left);
  const limit = createWaitLimit(reported.signal);

  await becomesDrained(
    { listNodes: async () => ok({ nodes: [node as Node], index: 1 }) },
    { nodeId: "w1", limit, onLeft, onUncopied: () => {} },
  );

  expect(reported.signal.reason).toContain("nl cluster leave w1");
});

test("a leaving node keeps the deadline of an earlier drain, unless another is given", () => {
  const node = { id: "n1", drainDeadlineAt: 0 };
  const drain = { message: "" };

  expect(leaveMillis(node, null, 1_000)).toBe(3_600_000);
  expect(leaveMillis({ ...node, drain, drainDeadlineAt: 9_000 }, null, 1_000)).toBe(8_000);
  expect(leaveMillis({ ...node, drain }, null, 1_000)).toBe(30 * 86_400_000);
  expect(leaveMillis({ ...node, drain }, 5, 1_000)).toBe(5);
});
