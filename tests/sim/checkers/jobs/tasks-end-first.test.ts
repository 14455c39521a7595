import { describe, expect, test } from "bun:test";
import { INTERRUPTION_LEVEL } from "../../../../engine/model/feature-level.ts";
import { nodeInfo, TestCluster } from "../../../../engine/state/testing/test-cluster.ts";
import { tasksEndFirst } from "./tasks-end-first.ts";

const PREVIOUS_LEVEL = INTERRUPTION_LEVEL - 1;

type Event = "interruption" | "upgrade" | "restart";

/** The previous level really restarts the job. The checker sees the events in the given order. */
function check(firstLevel: number, events: readonly Event[]): void {
  const cluster = new TestCluster({ nodes: 1, featureLevel: PREVIOUS_LEVEL });
  cluster.submit(1, { driver: "plain" });
  cluster.assign(1);
  const first = cluster.newest(1).id;
  cluster.report(1, { phase: "running", startedAt: cluster.now, driver: "plain" });
  cluster.report(1, { end: "drained" });
  cluster.assign(1);
  cluster.run({
    kind: "register-node",
    node: { ...nodeInfo(1), featureLevel: INTERRUPTION_LEVEL },
  });
  cluster.run({ kind: "raise-feature-level", featureLevel: INTERRUPTION_LEVEL });
  expect(cluster.state.featureLevel).toBe(INTERRUPTION_LEVEL);

  const { onAttemptState, onLevelRaised } = tasksEndFirst(firstLevel);
  for (const event of events) {
    if (event === "interruption") onAttemptState?.(first, "exited", cluster.state);
    if (event === "upgrade") onLevelRaised?.(INTERRUPTION_LEVEL, []);
    if (event === "restart") onAttemptState?.(cluster.newest(1).id, "assigned", cluster.state);
  }
}

describe("the restart of an interrupted job without a sandbox", () => {
  test.each([
    [INTERRUPTION_LEVEL, ["interruption", "restart"]],
    [PREVIOUS_LEVEL, ["upgrade", "interruption", "restart"]],
  ] as const)("is a violation from level %i with %j", (level, events) => {
    expect(() => check(level, events)).toThrow("repeats the interrupted");
  });

  test("is allowed if the previous level has requeued the job", () => {
    check(PREVIOUS_LEVEL, ["interruption", "upgrade", "restart"]);
    check(PREVIOUS_LEVEL, ["interruption", "restart", "upgrade"]);
  });
});
