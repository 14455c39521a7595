import { expect, test } from "bun:test";
import { EACH_TIME_LEVEL } from "../../engine/model/feature-level.ts";
import { nodeInfo } from "../../engine/state/testing/test-cluster.ts";
import { SimRandom } from "../sim/world/sim-random.ts";
import { stopsOf } from "./properties.ts";
import { DAY, HOUR, START } from "./scenario.ts";
import { Site } from "./site.ts";
import { TROUBLES } from "./stories.ts";

/** Returns the texts of the alerts that are sent after the rise, at noon of `day`. */
async function afterRise(name: string, day: number): Promise<readonly string[]> {
  const scenario = TROUBLES[name]?.(new SimRandom(1, name)) ?? expect.unreachable();
  const site = new Site(scenario, EACH_TIME_LEVEL - 1);
  await site.define();
  const stops = stopsOf(scenario);
  site.live(stops, START + day * DAY + 12 * HOUR);
  const sentCount = site.messages.length;
  const featureLevel = EACH_TIME_LEVEL;
  site.nl.apply({ kind: "register-node", node: nodeInfo(1, { featureLevel }) });
  site.nl.apply({ kind: "raise-feature-level", featureLevel });
  site.live([...stops, site.now + HOUR], scenario.end + 2 * HOUR);
  return site.messages.slice(sentCount).flatMap(({ kind, text }) => (kind === "stuck" ? text : []));
}

test.each([
  ["a day is never repaired, and a later need fails", 4],
  ["a need is paused", 2],
  ["every night is replaced", 3],
])("the rise of the level sends nothing about old times if %s", async (name, day) => {
  expect(await afterRise(name, day)).toEqual([]);
});

test("after the rise, a hang that an old alert has hidden is reported once", async () => {
  expect(await afterRise("a day is never repaired, and a later run hangs", 3)).toEqual([
    expect.stringContaining("was skipped: job"),
  ]);
});
