import { describe, expect, test } from "bun:test";
import { asFailure, NlFailure } from "../../cli/nl-failure.ts";
import { type NodeState, planRolling } from "./plan-rolling.ts";
import type { HostResult } from "./roll.ts";
import { FakeFleet, type Mishap } from "./testing/fake-fleet.ts";

const GOALS = ["upgraded", "restarted", "rebooted"] as const;
const MISHAPS = ["error", "lost reply", "interrupt", "kill", "crash of n2"] as const;
const ORDERS = {
  healthy: "w2 w1 n2 n3 n1",
  paused: "w2 w1 n2 n3 n1",
  "n3 stopped": "w2 w1 n3 n2 n1",
  "n3 unreachable": "w2 w1",
};

function createFleet(condition: string): FakeFleet {
  const fleet = new FakeFleet();
  if (condition === "paused") for (const node of fleet.nodes) node.hasJobs = false;
  if (condition.startsWith("n3")) fleet.node("n3").isUp = false;
  if (condition === "n3 unreachable") fleet.unreachable = "n3";
  return fleet;
}

const restartsIn = (calls: readonly string[]): string =>
  calls.flatMap((call) => /^restart (.*)/.exec(call)?.[1] ?? []).join(" ");

function expectStopped(
  fleet: FakeFleet,
  outcome: NlFailure | readonly HostResult[],
  { call, kind }: Mishap,
): void {
  const hasFailed = outcome instanceof NlFailure || outcome.some(({ error }) => error);
  if (kind === "error" || kind === "lost reply") expect(hasFailed).toBe(true);
  if (kind !== "crash of n2") expect(restartsIn(fleet.calls.slice(call + 1))).toBe("");
  if (kind !== "kill") expect(fleet.nodes.map(({ binary }) => binary)).not.toContain("trial");
}

async function expectRepeatFinishes(fleet: FakeFleet, goal: (typeof GOALS)[number]): Promise<void> {
  fleet.unreachable = "";
  const results = await fleet.run(goal);

  expect(results.filter(({ error }) => error)).toEqual([]);
  expect(fleet.harm).toEqual([]);
  expect(fleet.isLevelHeld).toBe(false);
  for (const node of fleet.nodes) {
    const drain = node.nodeId === "w1" ? "earlier" : "none";
    expect(node).toMatchObject({ isUp: true, drain, binary: goal === "upgraded" ? "new" : "old" });
    expect(node.restarts).toBeGreaterThan(0);
  }
}

describe.each(Object.entries(ORDERS))("%s", (condition, order) => {
  describe.each([...GOALS])("to be %s", (goal) => {
    test.each([...MISHAPS])("%s at any step does no harm, and a repeat finishes", async (kind) => {
      const undisturbed = createFleet(condition);
      await undisturbed.run(goal);
      expect(restartsIn(undisturbed.calls)).toBe(order);

      for (const call of undisturbed.calls.keys()) {
        const fleet = createFleet(condition);

        const outcome = await fleet.run(goal, { call, kind }).catch(asFailure);

        expectStopped(fleet, outcome, { call, kind });
        await expectRepeatFinishes(fleet, goal);
      }
    });
  });
});

test("the level stays held if a node fails after its own upgrade", async () => {
  const [undisturbed, fleet] = [new FakeFleet(), new FakeFleet()];
  await undisturbed.run("upgraded");

  await fleet.run("upgraded", { call: undisturbed.calls.indexOf("keep n1"), kind: "crash of n2" });

  expect(fleet.isLevelHeld).toBe(true);
});

test("a node that had no driver before stops no upgrade, and holds no level", async () => {
  const fleet = new FakeFleet();
  fleet.node("w2").hasDriver = false;

  await expectRepeatFinishes(fleet, "upgraded");
});

test.each([
  ["n1:a", "machine", ["n1"]],
  ["n1:a w1:b", "machine", ["w1"]],
  ["n1:a n2:b", "agent", ["n1", "n2"]],
  ["n1:a n2:b n3:c w1:c", "machine", ["n1", "n2"]],
] as const)("of the nodes and machines %s, the %s may stop of %p", (layout, outage, expected) => {
  const nodes = layout.split(" ").map((text): NodeState => {
    const [nodeId = "", machine = ""] = text.split(":");
    const role = nodeId.startsWith("w") ? "worker" : "voter";
    return {
      nodeId,
      machine,
      role,
      isUp: true,
      isHealthy: true,
      isDrained: false,
      isLeaving: false,
    };
  });

  const { order } = planRolling(nodes, new Set(nodes.map(({ nodeId }) => nodeId)), outage);

  expect(order).toEqual(expected);
});

test("a rejected reboot leaves no drain", async () => {
  const fleet = new FakeFleet();
  fleet.rejectsReboot = "w2";

  const [first] = await fleet.run("rebooted");

  expect(first).toMatchObject({ node: "w2", result: "failed" });
  expect(fleet.node("w2").drain).toBe("none");
});
