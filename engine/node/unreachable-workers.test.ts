import { expect, test } from "bun:test";
import type { NodeId } from "../model/ids.ts";
import type { Timers } from "../platform/timers.ts";
import type { NodeRecord } from "../state/cluster-state.ts";
import { UnreachableWorkers } from "./unreachable-workers.ts";

const fields = { roles: ["worker"], liveness: "alive", rpcAddress: "10.0.0.9:7171" };
const released = { ...fields, id: "w1", featureLevel: 6 } as unknown as NodeRecord;

test("a worker is reported with the remedy after two failed probes, until one succeeds", async () => {
  let isUnreachable = true;
  let scheduled = Promise.withResolvers<() => void>();
  const after: Timers["after"] = (_, callback) => {
    scheduled.resolve(callback);
    return () => {};
  };
  const workers = new UnreachableWorkers({
    nodeId: "n1" as NodeId,
    timers: { after },
    nodes: () => [released],
    isUnreachable: async () => isUnreachable,
  });
  const probe = async (): Promise<string | undefined> => {
    const run = await scheduled.promise;
    scheduled = Promise.withResolvers();
    run();
    await scheduled.promise;
    return workers.describe(released);
  };

  const [first, second] = [await probe(), await probe()];
  isUnreachable = false;
  const third = await probe();

  expect([first, third]).toEqual([undefined, undefined]);
  expect(second).toMatch(/^n1 cannot reach w1 at 10.0.0.9:7171, .*: upgrade nl on w1, .* or open/);
});
