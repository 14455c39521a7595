import { expect, test } from "bun:test";
import type { NodeId } from "../model/ids.ts";
import type { Timers } from "../platform/timers.ts";
import type { NodeRecord } from "../state/cluster-state.ts";
import { UnreachableWorkers } from "./unreachable-workers.ts";

const fields = { roles: ["worker"], liveness: "alive", rpcAddress: "10.0.0.9:7171" };
const worker = { ...fields, id: "w1" } as unknown as NodeRecord;

type Probes = Pick<Options, "nodes" | "hasTunnel" | "isUnreachable">;
type Options = ConstructorParameters<typeof UnreachableWorkers>[0];

function start(probes: Probes) {
  let scheduled = Promise.withResolvers<() => void>();
  const after: Timers["after"] = (_, callback) => {
    scheduled.resolve(callback);
    return () => {};
  };
  const workers = new UnreachableWorkers({ nodeId: "n1" as NodeId, timers: { after }, ...probes });
  const probe = async (): Promise<string | undefined> => {
    const run = await scheduled.promise;
    scheduled = Promise.withResolvers();
    run();
    await scheduled.promise;
    return workers.describe(worker);
  };
  return { workers, probe };
}

test("a worker is reported with the remedy after two failed probes, until one succeeds", async () => {
  let isUnreachable = true;
  const { probe } = start({
    nodes: () => [worker],
    hasTunnel: () => false,
    isUnreachable: async () => isUnreachable,
  });

  const [first, second] = [await probe(), await probe()];
  isUnreachable = false;
  const third = await probe();

  expect([first, third]).toEqual([undefined, undefined]);
  expect(second).toMatch(/^n1 cannot reach w1 at 10.0.0.9:7171, .*: allow connections from w1 /);
});

test("many workers without a tunnel are probed in turns, and those with one not at all", async () => {
  const nodes = Array.from({ length: 100 }, (_, i) => ({ ...worker, id: `w${i}` as NodeId }));
  const [connected, others] = [nodes.slice(0, 40), nodes.slice(40)];
  let dials = 0;
  const { workers, probe } = start({
    nodes: () => nodes,
    hasTunnel: (node) => connected.includes(node),
    isUnreachable: async () => ++dials > 0,
  });

  await probe();
  const firstDials = dials;
  for (let round = 0; round < 3; round++) await probe();

  expect(firstDials).toBe(32);
  expect(nodes.filter((node) => workers.describe(node))).toEqual(others);
});
