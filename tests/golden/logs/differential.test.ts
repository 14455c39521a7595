import { expect, test } from "bun:test";
import { assert } from "../../../engine/lib/assert.ts";
import { OLDEST_LEVEL } from "../../../engine/model/feature-level.ts";
import { frozenMachine } from "../../../engine/state/frozen/frozen-machine.ts";
import { decodeState } from "../../../engine/state/snapshot/state-loader.ts";
import { encodeState } from "../../../engine/state/snapshot/state-walk.ts";
import { TestCluster } from "../../../engine/state/testing/test-cluster.ts";
import { SimRandom } from "../../sim/world/sim-random.ts";
import { runsTier } from "../../support/tier.ts";
import { readGoldenLog } from "./golden-log.ts";
import { randomCommand } from "./random-command.ts";
import { userFor } from "./random-level-10-commands.ts";

/** During a rolling upgrade, 1.6.0 and the present rules apply the same entries at level 14. */

const LEVELS = runsTier("ci") ? [3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14] : [8];
const ENTRIES = runsTier("ci") ? 1_000 : 300;

test.each(LEVELS)("S14: random commands on the records of level %d have the hashes of 1.6.0", async (level) => {
  const recorded = decodeState(Uint8Array.fromBase64((await readGoldenLog(level)).after));
  assert(recorded.ok, "a golden snapshot loads");
  const cluster = new TestCluster({ state: recorded.value });
  cluster.now = cluster.state.appliedAt;
  cluster.upgrade(OLDEST_LEVEL);
  expect(cluster.state.featureLevel).toBe(OLDEST_LEVEL);
  const released = frozenMachine().decodeState(encodeState(cluster.state));
  assert(released.ok, "1.6.0 loads a snapshot of level 14");
  const random = new SimRandom(level, "differential");

  for (let count = 0; count < ENTRIES; count++) {
    const body = randomCommand(random, cluster);
    cluster.change(body, { principal: `user/${userFor(random, body)}` });
    frozenMachine().apply(released.value, cluster.entries.at(-1) ?? expect.unreachable());
    cluster.wait(random.pick([1, 100, 3_000, 20_000]));

    expect(cluster.state.stateHash(), `entry ${count}: ${body.kind}`).toBe(released.value.stateHash());
  }
});
