import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { appendFileSync } from "node:fs";
import { Lab } from "../cluster/harness/lab.ts";
import { isMissing } from "../support/requirements.ts";
import { Comparison } from "./cron/comparison.ts";
import { Sites } from "./cron/sites.ts";
import { situationsOf, titleOf } from "./cron/situations.ts";
import { summaryOf, violationsOf } from "./cron/violations.ts";

/**
 * Debian's cron and nl run the same scripts on one machine, through a disturbance. The situations of
 * a seed run at once, and mostly sleep. NL_TEST_SEEDS lists other seeds, and NL_TEST_TRANSCRIPT
 * names a file for the results.
 */

const SEEDS = process.env["NL_TEST_SEEDS"]?.split(",").map(Number) ?? [0];
const SITUATION_MILLIS = 1_200_000;

describe.skipIf(isMissing("root", "ip", "nft", "crontab")).each(SEEDS)("seed %d", (seed) => {
  let lab: Lab;
  let sites: Sites;
  beforeAll(async () => {
    lab = new Lab();
    sites = await Sites.create(lab);
  }, SITUATION_MILLIS);
  afterAll(() => lab.close(), SITUATION_MILLIS);

  test.concurrent.each(situationsOf(seed).map((one) => [titleOf(one), one] as const))(
    "nl is no worse than cron: %s",
    async (title, situation) => {
      await using site = await sites.build(situation);

      const evidence = await new Comparison(situation, site).run();

      const violations = violationsOf(evidence);
      const transcript = process.env["NL_TEST_TRANSCRIPT"];
      const result = { title, summary: summaryOf(evidence), violations, evidence };
      if (transcript) appendFileSync(transcript, `${JSON.stringify(result)}\n`);
      expect(violations).toEqual([]);
    },
    SITUATION_MILLIS,
  );
});
