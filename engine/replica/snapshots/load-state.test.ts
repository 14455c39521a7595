import { describe, expect, test } from "bun:test";
import type { NodeId } from "../../model/ids.ts";
import { createState } from "../../state/create-state.ts";
import { encodeState } from "../../state/snapshot/state-walk.ts";
import { MemorySnapshots, snapshotMemory } from "../../storage/snapshots/memory-snapshots.ts";
import { digestOf } from "../../storage/snapshots/snapshot-bytes.ts";
import { FakeWorld } from "../testing/fake-world.ts";
import { StateLoad } from "./load-state.ts";

describe("loading a snapshot", () => {
  const state = createState({
    clusterId: "c",
    clusterName: "c",
    at: 5 as never,
    members: Array.from({ length: 5_000 }, (_, i) => ({
      nodeId: `n${i}` as NodeId,
      peerId: (i + 1) as never,
      storeId: "s",
      rpcAddress: "a",
      httpAddress: "b",
    })),
  });
  const bytes = encodeState(state);

  function load(data: Uint8Array, index: number) {
    const world = new FakeWorld();
    const snapshots = new MemorySnapshots(world.timers, snapshotMemory([["x", data]]));
    const sha256 = digestOf(data).sha256();
    const conf = {
      voters: [],
      votersOutgoing: [],
      learners: [],
      learnersNext: [],
      autoLeave: false,
    };
    const meta = { index, term: 1, conf, id: "x", bytes: data.length, sha256 } as never;
    const results: { readonly ok: boolean; readonly error?: unknown }[] = [];
    let slices = 0;
    const rest = (goOn: () => void): void => {
      slices += 1;
      world.timers.soon(goOn);
    };
    new StateLoad({ ...world, rest, snapshots }, meta, (loaded) => results.push(loaded));
    world.advance(10);
    return { results, slices };
  }

  test("yields to other work", () => {
    const { results, slices } = load(bytes, 1);

    expect(results.map(({ ok }) => ok)).toEqual([true]);
    expect(slices).toBeGreaterThan(0);
  });

  test("rejects a snapshot of another index, and data that is not a snapshot", () => {
    const [other] = load(bytes, 2).results;
    const [none] = load(new TextEncoder().encode("something else"), 1).results;

    expect(other?.error).toEqual({
      kind: "unusable",
      detail: "snapshot x holds the state at 1, not at 2",
    });
    expect(none?.error).toEqual({
      kind: "unusable",
      detail: "this is not a snapshot of an nl cluster",
    });
  });
});
