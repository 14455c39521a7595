import { expect, test } from "bun:test";
import { newAlerts } from "../../cmd/legacy/new-alerts.ts";
import { OVERDUE_LEVEL } from "../../engine/model/feature-level.ts";
import { readerOf } from "../lineage/api-reader.ts";
import { SimRandom } from "../sim/world/sim-random.ts";
import { runsTier } from "../support/tier.ts";
import { stopsOf } from "./properties.ts";
import { DAY, HOUR, MINUTE, type Scenario, START } from "./scenario.ts";
import { Site } from "./site.ts";
import { HEALTHY, type Story, TROUBLES } from "./stories.ts";

/** A story begins under the rules of level 13, and the level rises in its course. */

/** The history of level 13 shows neither what a job waits for, nor that level 14 would have run a time. */
const NAMED_ALTHOUGH_HEALTHY = [
  "a weekly run that waits days for its turn",
  "a report beside a slow load",
];

const some = (stories: Readonly<Record<string, Story>>) =>
  Object.entries(stories).filter((_, i) => runsTier("ci") || i % 6 === 0);

async function riseAt(scenario: Scenario, at: number) {
  const site = new Site(scenario, OVERDUE_LEVEL - 1);
  await site.define();
  site.live(stopsOf(scenario), at);
  const lines = await newAlerts(readerOf(site.nl.context), OVERDUE_LEVEL - 1, site.now);
  const before = site.messages.splice(0);
  site.nl.upgrade();
  site.live([at + MINUTE, at + 3 * MINUTE], at + 5 * MINUTE);
  const atRise = site.messages.slice();
  site.live(stopsOf(scenario), Math.max(scenario.end, site.now));
  const named = lines.map((line) => /^at level 14, schedule (\w+): /.exec(line)?.[1]);
  return { lines, named, before, atRise, after: site.messages };
}

test.each(some(HEALTHY))("the rise sends nothing for %s", async (name, story) => {
  const scenario = story(new SimRandom(1, name));

  const { lines, after } = await riseAt(scenario, scenario.end - HOUR / 2);

  expect(after).toEqual([]);
  expect(lines).toHaveLength(NAMED_ALTHOUGH_HEALTHY.includes(name) ? 1 : 0);
});

test.each(some(TROUBLES))(
  "the rise keeps an alert, or names a new one, if %s",
  async (name, story) => {
    const scenario = story(new SimRandom(1, name));
    const plan = scenario.plans.find(({ expects }) => typeof expects === "number");

    const { named, before, atRise, after } = await riseAt(
      scenario,
      Number(plan?.expects) + 1.2 * HOUR,
    );

    const hasAlerted = before.some(
      ({ schedule, kind }) => schedule === plan?.name && kind !== "failure",
    );
    if (hasAlerted) expect(atRise).toEqual([]);
    else if (after.length > 0) expect(named).toEqual([plan?.name]);
    else expect(atRise).toEqual([]);
  },
);

test("the dry run names a rare run that will fall on its need's holiday", async () => {
  const scenario = TROUBLES["a rare run falls on its need's holiday"]?.(new SimRandom(1, "rise"));

  const { lines, after = [] } = (scenario && (await riseAt(scenario, START + DAY))) ?? {};

  expect(lines).toEqual([expect.stringMatching(/invoices: .* load does not run on 2027-04-01/)]);
  expect(after.map(({ text }) => text)).toEqual([
    expect.stringMatching(/nl schedule backfill invoices --from .* except of invoices$/),
  ]);
});
