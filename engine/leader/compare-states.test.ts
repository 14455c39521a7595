import { expect, test } from "bun:test";
import type { Index, NodeId } from "../model/ids.ts";
import type { ClusterView, NodeRecord } from "../state/cluster-state.ts";
import { CompareStates } from "./compare-states.ts";
import type { Leadership } from "./leadership.ts";

/** A leader n1 whose state hash at index 256 is "right", and the hashes that others reported. */
function compare(hashes: Readonly<Record<string, string>>, versions: Record<string, string> = {}) {
  const ids = Object.keys(hashes) as NodeId[];
  const nodes = new Map(ids.map((id) => [id, { id, seat: "voter" } as NodeRecord]));
  const hashAt = (index: Index) => (index === 256 ? "right" : undefined);
  const view = { nodes, commonNodes: nodes, hashAt } as Partial<ClusterView> as ClusterView;
  const states = new CompareStates({
    options: { version: "1", replica: { view } },
  } as unknown as Leadership);
  for (const nodeId of ids) {
    const hash = hashes[nodeId] ?? "";
    const index = (hash === "" ? 0 : 256) as Index;
    const rest = { attemptIds: [], running: 0 };
    const used = { memoryUsedBytes: 0, cpuUsedMillis: 0 };
    const version = versions[nodeId] ?? "1";
    states.hear({ nodeId, stateMark: { index, hash }, version, ...rest, ...used });
  }
  return ids.filter((id) => states.isOutvoted(id));
}

test("no node is outvoted while all comparable states match", () => {
  expect(compare({ n1: "right", n2: "right", n3: "right" })).toEqual([]);
  expect(compare({ n1: "right", n2: "right", n3: "" })).toEqual([]);
});

test("a node that differs from the majority must stop, even the leader", () => {
  expect(compare({ n1: "right", n2: "right", n3: "wrong" })).toEqual(["n3" as NodeId]);
  expect(compare({ n1: "right", n2: "wrong", n3: "wrong" })).toEqual(["n1" as NodeId]);
});

test("without a majority no node is outvoted", () => {
  expect(compare({ n1: "right", n2: "wrong" })).toEqual([]);
  expect(compare({ n1: "right", n2: "wrong", n3: "" })).toEqual([]);
});

test("another version may hash the same state differently", () => {
  expect(compare({ n1: "right", n2: "right", n3: "other" }, { n3: "2" })).toEqual([]);
});
