/** Each tier includes those before it (tests/README.md). */
export const TIERS = ["default", "ci", "release"] as const;

export type Tier = (typeof TIERS)[number];

export const CURRENT_TIER: Tier = parseTier(process.env["NL_TEST_TIER"] ?? "default");

/**
 * Chooses the larger form of a test. The runner finds each call by its text, and repeats the files
 * that import it in that tier, so the argument must be a literal.
 */
export const runsTier = (tier: "ci" | "release"): boolean =>
  TIERS.indexOf(CURRENT_TIER) >= TIERS.indexOf(tier);

function parseTier(name: string): Tier {
  const tier = TIERS.find((one) => one === name);
  if (tier === undefined)
    throw new Error(`NL_TEST_TIER must be ${TIERS.join(", ")}, not "${name}"`);
  return tier;
}
