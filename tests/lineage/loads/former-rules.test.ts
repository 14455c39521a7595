import { expect, test } from "bun:test";
import { SUCCESS_LEVEL } from "../../../engine/model/feature-level.ts";
import { INVARIANTS, runHistory } from "./history.ts";

const SEEDS_MAX = 600;
/** The search for a violation begins at a seed that is known to have it. */
const FIRST_SEEDS: Readonly<Record<string, number>> = {
  "no loss": 12,
  progress: 9,
  honesty: 10,
  "no silent wait": 65,
  deadlines: 229,
  "no surprises": 12,
};

/** Retention is the leader's policy, so it keeps the files at every level. Mutants test that check. */
const REPLICATED = Object.entries(INVARIANTS).filter(([name]) => name !== "files");

test.each(REPLICATED)("the rules of level 10 violate: %s", async (name, invariants) => {
  let kind = "";

  for (let seed = FIRST_SEEDS[name] ?? 1; seed <= SEEDS_MAX && !kind.startsWith(name); seed++)
    kind = (await runHistory(seed, { level: SUCCESS_LEVEL - 1, invariants }))?.kind ?? "";

  expect(kind).toStartWith(name);
});
