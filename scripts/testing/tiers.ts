import { TIERS, type Tier } from "../../tests/support/tier.ts";
import { DIRECTORY_TIERS, TIER_FILES } from "../../tests/tier-files.ts";
import { moduleGraph, withImporters } from "./import-graph.ts";
import { ROOT, repositoryFiles } from "./repository.ts";

/** Every name that `bun test` takes for a test. */
const TEST_FILE = /[._](test|spec)\.[cm]?[jt]sx?$/;

export const isTestFile = (path: string): boolean => TEST_FILE.test(path);

export const testFiles = (): readonly string[] => repositoryFiles().filter(isTestFile);

/** The first tier that runs a test file. */
export const tierOf = (path: string): Tier =>
  TIERS.find((tier) => TIER_FILES[tier].includes(path)) ?? tierOfDirectory(path);

export const tierOfDirectory = (path: string): Tier =>
  Object.entries(DIRECTORY_TIERS).find(([prefix]) => path.startsWith(prefix))?.[1] ?? "default";

/** The files that a tier adds, and those of earlier tiers that have a larger form in it. */
export function filesOfTier(tier: Tier): readonly string[] {
  const repeated = tier === "default" ? new Set<string>() : filesWithForm(tier);
  return testFiles().filter((path) => {
    const first = tierOf(path);
    return first === tier || (repeated.has(path) && TIERS.indexOf(first) < TIERS.indexOf(tier));
  });
}

function filesWithForm(tier: Tier): ReadonlySet<string> {
  const graph = moduleGraph(ROOT);
  const callers = [...graph.sources].filter(([, source]) => source.includes(`runsTier("${tier}")`));
  return withImporters(
    graph.importers,
    callers.map(([path]) => path),
  );
}
