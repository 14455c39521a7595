import type { NodeId } from "../../engine/model/ids.ts";
import { scriptCommand } from "../sim/node/sim-task.ts";
import { SimTaskHost } from "../sim/node/sim-task-host.ts";
import { SimClock, SimProcess } from "../sim/world/sim-process.ts";
import { SimRandom } from "../sim/world/sim-random.ts";
import { VirtualTime } from "../sim/world/virtual-time.ts";
import { processDriver } from "../support/requirements.ts";
import { runsTier } from "../support/tier.ts";
import { type TaskHostWorld, taskHostContract } from "./task-host.ts";
import { HostLab } from "./task-host-lab.ts";
import { UpgradedNode } from "./upgraded-node.ts";

// An upgraded node has two hosts, and so costs twice as much.
taskHostContract(
  "real",
  runsTier("ci") ? UpgradedNode.create : async () => new HostLab(processDriver()),
);
taskHostContract("simulated", async () => simulatedWorld());

const STEP_MILLIS = 5;
const UNTIL_MILLIS = 60_000;

/** Virtual time that advances automatically in steps, so that a test can await events in it. */
function simulatedWorld(): TaskHostWorld {
  const time = new VirtualTime();
  const random = new SimRandom(1, "contract");
  const clock = new SimClock(time, random);
  const host = new SimTaskHost({
    nodeId: "n1" as NodeId,
    time,
    random,
    clock,
    link: null,
    unpack: () => true,
    onForgotten: () => undefined,
    onStarted: () => undefined,
    onEnded: () => undefined,
  });
  const steps = setInterval(() => time.runUntil(time.now + STEP_MILLIS), 0);
  const ignore = () => undefined;
  return {
    connect: () => host.connect(new SimProcess({ time, afterTurn: ignore, onSelfKill: ignore })),
    bootMillis: () => clock.monotonicMillis(),
    hasVirtualTime: true,
    until: async (holds) => {
      const deadline = time.now + UNTIL_MILLIS;
      while (!holds()) {
        if (time.now > deadline) throw new Error("it did not come true in a minute of the run");
        time.runUntil(time.now + STEP_MILLIS);
        await Promise.resolve();
      }
    },
    exits: (exitCode) => scriptCommand({ runMillis: 50, exitCode, exitsOnTerm: true }),
    runsOn: scriptCommand({ runMillis: 600_000, exitCode: 0, exitsOnTerm: true }),
    tearDown: async () => clearInterval(steps),
  };
}
