import { expect, test } from "bun:test";
import { TEST_MILLIS } from "../../support/test-settings.ts";
import { runsTier } from "../../support/tier.ts";
import { runSequence, WITH_UNDO } from "./sequence.ts";

const FIRST_SEED = Number(process.env["NL_LINEAGE_FROM"] ?? 1);
const SEQUENCES = Number(process.env["NL_LINEAGE_SEQUENCES"] ?? (runsTier("ci") ? 80 : 8));

test(
  "an undo equals applying the earlier definition with its defaults, unless that had another owner",
  async () => {
    for (let seed = FIRST_SEED; seed < FIRST_SEED + SEQUENCES; seed++)
      expect(await runSequence(seed, WITH_UNDO)).toBeInstanceOf(Set);
  },
  TEST_MILLIS * Math.ceil(SEQUENCES / 250),
);
