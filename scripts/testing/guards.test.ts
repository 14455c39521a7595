import { describe, expect, test } from "bun:test";
import { CLUSTER_AREAS, INTEGRATION_AREAS, SMALL_SERVER_AREAS } from "./file-areas.ts";
import { matcherOf, mayFix, repetitionOf } from "./guards.ts";
import { moduleGraph, withImporters } from "./import-graph.ts";
import { PARTS, type Part } from "./parts.ts";
import { ROOT, repositoryFiles } from "./repository.ts";
import { tierOf } from "./tiers.ts";

const RELEASE = PARTS.filter(({ tier }) => tier === "release").map((part): Part => {
  if (part.kind !== "files") return part;
  const paths = part.paths();
  return { ...part, paths: () => paths };
});
const AREAS = { ...CLUSTER_AREAS, ...INTEGRATION_AREAS, ...SMALL_SERVER_AREAS };
const { sources, importers } = moduleGraph(ROOT);

const SIMULATORS = [
  "simulator-long",
  "simulator-sqlite",
  "shell-histories",
  "schedule-histories",
  "mutants",
];
const OF_REAL_NODES = [
  ...["fault-seeds", "fault-upgrades", "systems", "soak", "soak-small"],
  ...["vm-added-nodes", "vm-apparmor", "vm-one-machine", "vm-quotas", "vm-rolling-reboot"],
  "vm-survivors",
  ...["year-one-node", "year-three-nodes"],
];

const repetitions = (path: string): readonly Part[] =>
  RELEASE.flatMap((part) => repetitionOf(part, [path])?.part ?? []);

const wholeParts = (path: string): readonly string[] =>
  repetitions(path).flatMap((part) => (part.kind === "files" && part.isPartial ? [] : part.name));

const singleFiles = (path: string): readonly string[] =>
  repetitions(path).flatMap((part) =>
    part.kind === "files" && part.isPartial ? part.paths() : [],
  );

test("every release part names paths, and the parts of CI guard everything", () => {
  expect(
    PARTS.filter(({ guards, tier }) => (guards !== undefined) !== (tier === "release")),
  ).toEqual([]);
});

test("every guarded path exists", () => {
  const files = repositoryFiles();
  const patterns = new Set([
    ...RELEASE.flatMap(({ guards = [] }) => guards),
    ...Object.values(AREAS).flat(),
  ]);

  expect([...patterns].filter((pattern) => !files.some(matcherOf(pattern)))).toEqual([]);
});

describe("a whole part is repeated by", () => {
  test.each([
    "engine/raft/progress.ts",
    "engine/replica/loop.ts",
    "engine/storage/sqlite-log.ts",
    "engine/state/snapshot/state-loader.ts",
    "engine/state/store/record-fields.ts",
  ])("%s, if it has nodes or simulates them", (path) => {
    expect(wholeParts(path).toSorted()).toEqual(["long", ...SIMULATORS, ...OF_REAL_NODES].sort());
  });

  test.each<[string, string[]]>([
    ["engine/transport/snapshots/incoming-snapshot.ts", ["long", ...OF_REAL_NODES]],
    [
      "engine/task-host/drivers/launcher/launcher.c",
      ["long", "vm-docker", "vm-kernels", ...OF_REAL_NODES],
    ],
    ["engine/transport/message-codec.ts", ["long", ...OF_REAL_NODES]],
    ...["drivers/seccomp/system-calls.ts", "libc.ts"].map((name): [string, string[]] => [
      `engine/task-host/${name}`,
      ["long", "vm-docker", "vm-kernels", ...OF_REAL_NODES],
    ]),
    ["engine/state/apply.ts", ["long"]],
    ["engine/leader/leader-duties.ts", ["long"]],
    ["engine/schedules/leader/watch-schedules.ts", ["long", "schedule-histories"]],
    ["engine/api/testing/object-rows.ts", ["long"]],
    ["tests/cluster/harness/lab.ts", ["long"]],
    ["tests/vm/docker.test.ts", ["vm-docker"]],
    ["scripts/soak.ts", ["soak", "soak-small"]],
    ["engine/raft/README.md", []],
    ["engine/raft/election.test.ts", []],
    ["bun.lock", RELEASE.map(({ name }) => name)],
    ["scripts/bun", RELEASE.map(({ name }) => name)],
  ])("%s only if it guards that path", (path, names) => {
    expect(wholeParts(path).toSorted()).toEqual(names.toSorted());
  });
});

describe("the areas of files", () => {
  test("have a row in file-areas.ts for each file that CI does not run in full, and no other", () => {
    // That module changes only how Bun compiles.
    const longForms = [...sources].flatMap(([path, source]) =>
      /runsTier\("release"\)/.test(source) && !path.endsWith("/brief-runtime.ts") ? path : [],
    );
    const longer = withImporters(importers, longForms);

    for (const part of RELEASE) {
      if (part.kind !== "files" || part.areas === undefined) continue;
      const files = part.paths().filter((path) => tierOf(path) === "release" || longer.has(path));

      expect(Object.keys(part.areas).sort()).toEqual(files);
    }
  });

  test("include the pages of the manual that the file names", () => {
    const pages = Object.keys(AREAS).flatMap((file) =>
      [...(sources.get(file) ?? "").matchAll(/(?:cmd\/help|MANUAL\})\/([\w-]+\.md)["`]/g)].map(
        ([, page]) => ({ file, page: `cmd/help/${page}` }),
      ),
    );

    expect(pages.filter(({ file, page }) => !singleFiles(page).includes(file))).toEqual([]);
    expect(pages.length).toBeGreaterThan(4);
  });

  test.each<[string, string[]]>([
    ["engine/state/apply.ts", ["cluster/incremental-load", "cluster/upgrade-earlier"]],
    [
      "cmd/slurm/sbatch.ts",
      ["cluster/manual", "integrations/slurm-comparison", "integrations/slurm-programs"],
    ],
    ["scripts/debian/postinst", ["cluster/install", "integrations/lintian"]],
    ["cmd/help/carry.md", ["cluster/manual"]],
    ["tests/cluster/nat.test.ts", ["cluster/nat"]],
    ["tests/cluster/backup.test.ts", ["cluster/backup"]],
    ["tests/cluster/harness/lab.ts", []],
  ])("select what %s repeats", (path, names) => {
    expect(singleFiles(path)).toEqual(names.map((name) => `tests/${name}.test.ts`));
  });
});

test.each<[string, string, boolean]>([
  ["soak", "engine/leader/leader-duties.ts", true],
  ["soak", "tests/faults/launch.ts", true],
  ["soak", "tests/cluster/harness/lab.ts", true],
  ["soak", "tests/cluster/harness/janitor.ts", true],
  ["soak", "bun.lock", true],
  ["soak", "tests/cluster/harness/browser.ts", false],
  ["soak", "engine/leader/leader-duties.test.ts", false],
  ["soak", "scripts/screenshots.ts", false],
  ["soak", "tests/times.tsv", false],
  ["soak", "tui/polls.ts", false],
  ["soak", "package.json", false],
  ["fault-seeds", "cmd/help/topics.ts", false],
  ["mutants", "engine/raft/membership.test.ts", true],
  ["vm-one-machine", "scripts/nl.service", true],
  ["systems", "scripts/debian/postinst", true],
  ["vm-docker", "tests/vm/kernels.test.ts", false],
  ["integrations", "scripts/debian/postinst", true],
  ["integrations", "cmd/help/slurm.md", false],
])("whether a failure of %s can be fixed in %s: %p", (name, path, expected) => {
  const parts = RELEASE.filter((part) => part.name === name);

  expect(parts.map((part) => mayFix(part, path))).toEqual([expected]);
});
