import { expect, test } from "bun:test";
import { assert } from "../../../engine/lib/assert.ts";
import { OLDEST_LEVEL } from "../../../engine/model/feature-level.ts";
import { following } from "../../../engine/model/ids.ts";
import type { CommandBody } from "../../../engine/state/command.ts";
import { encodeCommand } from "../../../engine/state/command-codec.ts";
import { frozenMachine } from "../../../engine/state/frozen/frozen-machine.ts";
import { decodeState } from "../../../engine/state/snapshot/state-loader.ts";
import { TestCluster } from "../../../engine/state/testing/test-cluster.ts";
import { SimRandom } from "../../sim/world/sim-random.ts";
import { runsTier } from "../../support/tier.ts";
import { readGoldenLog } from "./golden-log.ts";
import { randomCommand } from "./random-command.ts";
import { userFor } from "./random-level-10-commands.ts";

/** During a rolling upgrade, 1.6.0 and the present rules apply the same entries at level 14. */

const LEVELS = runsTier("ci") ? [4, 8, 11, 14] : [8];
const ENTRIES = runsTier("ci") ? 600 : 200;

/** The end of a golden log in both machines, after 1.6.0 has raised it to level 14. */
async function raised(level: number) {
  const bytes = Uint8Array.fromBase64((await readGoldenLog(level)).after);
  const [recorded, released] = [decodeState(bytes), frozenMachine().decodeState(bytes)];
  assert(recorded.ok && released.ok, "a golden snapshot loads");
  const featureLevel = OLDEST_LEVEL;
  const registrations = [...recorded.value.commonNodes.values()].map(
    (node): CommandBody => ({
      kind: "register-node",
      node: { ...node, nodeId: node.id, featureLevel },
    }),
  );
  const raise: CommandBody = { kind: "raise-feature-level", featureLevel };
  for (const body of [...registrations, raise]) {
    const data = encodeCommand({ level, at: recorded.value.appliedAt, principal: "", body });
    const index = following(released.value.appliedIndex);
    frozenMachine().apply(released.value, { index, kind: "normal", data });
  }
  const present = decodeState(frozenMachine().encodeState(released.value));
  assert(present.ok && present.value.featureLevel === featureLevel, "the level has risen");
  const cluster = new TestCluster({ state: present.value });
  cluster.now = present.value.appliedAt;
  return { cluster, released: released.value };
}

test.each(LEVELS)("S14: random commands after level %d have the hashes of 1.6.0", async (level) => {
  const { cluster, released } = await raised(level);
  const random = new SimRandom(level, "differential");

  for (let count = 0; count < ENTRIES; count++) {
    const body = randomCommand(random, cluster);
    cluster.change(body, { principal: `user/${userFor(random, body)}` });
    frozenMachine().apply(released, cluster.entries.at(-1) ?? expect.unreachable());
    cluster.wait(random.pick([1, 100, 3_000, 20_000]));

    expect(cluster.state.stateHash(), `entry ${count}: ${body.kind}`).toBe(released.stateHash());
  }
});
