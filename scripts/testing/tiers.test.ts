import { expect, test } from "bun:test";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { TIERS, type Tier } from "../../tests/support/tier.ts";
import { TIER_FILES } from "../../tests/tier-files.ts";
import { PARTS } from "./parts.ts";
import { readRecordedTimes } from "./recorded-times.ts";
import { ROOT, repositoryFiles } from "./repository.ts";
import { testFiles, tierOf, tierOfDirectory } from "./tiers.ts";

const read = (path: string): string => readFileSync(join(ROOT, path), "utf8");

const filesOfParts = new Map(
  PARTS.map((part) => [part.name, part.kind === "files" ? part.paths() : []]),
);

/** The files in `scripts` that check nothing. Benchmarks need an idle machine, so no tier has them. */
const TOOLS = [
  ...["bun", "fetch-bun", "install.sh", "nl", "nl.service", "test"],
  ...["base-image.ts", "bench.ts", "brief-run.ts", "build.ts", "command-line.ts", "generate.ts"],
  ...["in-system.ts", "install-test-tools.ts", "man.ts"],
  ...["record-golden-log.ts", "release.ts", "replay.ts", "screenshots.ts", "test.ts"],
  ...["conditions.ts", "test-image.ts", "record-bytecode-order.ts", "bytecode.order"],
].map((name) => `scripts/${name}`);

/** A timeout as the last argument of a test or hook, or for the whole file. */
const OWN_TIMEOUT =
  /^ *\},\s+(\d{1,3}(_\d{3})+|(LIMIT|TIMEOUT)_MILLIS),?\s*\);$|setDefaultTimeout\(/m;

/** How the text of a test shows what it needs: one process; real nodes; root or other programs. */
const NEEDS: Readonly<Record<Tier, RegExp>> = {
  default: /^/,
  ci: /\b(LiveCluster|Repository|StillCluster)\.start\(|\bsetUpAdoptedCrontab\(|isMissing\("/,
  release: /isMissing\("|\/old-build\.ts"/,
};

test("every test file runs in a part of its tier", () => {
  const isRun = (path: string): boolean =>
    PARTS.some(({ name, tier }) => tier === tierOf(path) && filesOfParts.get(name)?.includes(path));

  expect(testFiles().filter((path) => !isRun(path))).toEqual([]);
});

test("every script is a part of a tier, or a tool that checks nothing", () => {
  const ofParts = PARTS.flatMap((part) => (part.kind === "script" ? part.words.slice(0, 1) : []));
  const scripts = repositoryFiles().filter((path) => /^scripts\/[^/]+$/.test(path));

  expect(scripts).toEqual([...new Set([...ofParts, ...TOOLS])].sort());
});

test("each listed file exists, and is listed once", () => {
  const listed = TIERS.flatMap((tier) => TIER_FILES[tier]);

  expect(listed.toSorted()).toEqual(testFiles().filter((path) => listed.includes(path)));
});

test("a file runs later than its directory only if it has the need of that tier", () => {
  const later = testFiles().filter(
    (path) => TIERS.indexOf(tierOf(path)) > TIERS.indexOf(tierOfDirectory(path)),
  );

  expect(later.filter((path) => !NEEDS[tierOf(path)].test(read(path)))).toEqual([]);
});

test("the default tier has the tests that the checklists name", () => {
  const checklists = read("CONTRIBUTING.md") + read("RELEASING.md");
  const named = checklists.match(/(?<=`)[\w/-]+\.test\.ts(?=`)/g) ?? [];
  const ofDefault = filesOfParts.get("default") ?? [];

  expect(named.length).toBeGreaterThan(3);
  expect(named.filter((name) => !ofDefault.some((path) => path.endsWith(name)))).toEqual([]);
});

test("every file of CI has a recorded time; add one with scripts/test measure PATH", () => {
  const recorded = new Set(readRecordedTimes().map(({ name }) => name));
  const ofCi = testFiles().filter((path) => tierOf(path) !== "release");

  expect(ofCi.filter((path) => !recorded.has(path))).toEqual([]);
});

test("a tier repeats the files that have a larger form in it", () => {
  expect(filesOfParts.get("default")).toContain("tests/lineage/lineage.test.ts");
  expect(filesOfParts.get("extended")).toContain("tests/lineage/lineage.test.ts");
  expect(filesOfParts.get("extended")).not.toContain("engine/raft/election.test.ts");
});

test("no default test has a timeout of its own, which a busy machine could reach", () => {
  const paths = (filesOfParts.get("default") ?? []).filter((path) => OWN_TIMEOUT.test(read(path)));

  expect(paths).toEqual([]);
});
