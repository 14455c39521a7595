import { expect, test } from "bun:test";
import { SimRandom } from "../sim/world/sim-random.ts";
import { expectNoFindings, findings, firstSeedsOf, TITLE } from "./histories.ts";
import { HEALTHY, TROUBLES } from "./stories.ts";

const STORIES = { ...HEALTHY, ...TROUBLES };

test.each(Object.entries(STORIES))("%s", async (name, story) => {
  expect((await findings(story(new SimRandom(1, name)))).report).toEqual([]);
});

test.each(firstSeedsOf(0))(TITLE, expectNoFindings);
