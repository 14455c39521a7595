import { readFileSync } from "node:fs";
import { join } from "node:path";
import { BRIEF_RUN_SETTINGS } from "./brief-run.ts";
import { createClassifier, type TestKind } from "./test-kinds.ts";

export type Suite = {
  readonly name: string;
  readonly paths: readonly string[];
  /** Timeout in seconds: several times what an idle machine needs. */
  readonly limit: number;
  /** Files run in parallel. Two cores are enough for three clusters, which mostly wait. */
  readonly lanes: number;
  /** No test depends on its speed, so the suite can use the time that others spend waiting. */
  readonly isCpuBound?: boolean;
  /** Failed files are rerun alone, to tell a flaky test from a broken one. */
  readonly rerunsFailures?: boolean;
  /** The tests run the built binary instead of the source. */
  readonly usesBinary?: boolean;
  readonly env?: Readonly<Record<string, string | undefined>>;
  /** Runs only when it is named. */
  readonly isOptional?: boolean;
  /** Programs without which it does not start, each with its Debian package. */
  readonly programs?: Readonly<Record<string, string>>;
};

/** The suites of `scripts/test quick`. */
export const QUICK_SUITES: readonly string[] = ["units", "scenarios", "io"];

/** Tests of rare faults and operations, and of the browser, which take too long for every run. */
const LONG_CLUSTER_TESTS = [
  ...["backup", "broken-invariant", "dashboard", "state-divergence", "failing-disk", "failover"],
  ...["corrupted-node", "install", "joining", "leader-kills", "low-disk", "members", "overload"],
  ...["recover", "recovered-by-mistake", "rolling-restart", "saved-snapshot", "snapshots"],
  ...["late-address", "nat", "node-status", "runbook", "slow-links"],
  ...["temporary-workers", "up-and-down", "upgrade", "upgrade-aged"],
  ...["job-data", "limits", "monitoring", "replaced-binary", "surroundings"],
].map((name) => `tests/cluster/${name}.test.ts`);

const ONLY_LONG = [
  "tests/sim/temporary/temporary-workers.test.ts",
  ...LONG_CLUSTER_TESTS,
  "tests/contracts/corrupted-files.test.ts",
  "tests/contracts/corrupted-host.test.ts",
  "tests/contracts/frozen-host.test.ts",
  "tests/integrations/gnu-parallel.test.ts",
  "tests/integrations/lintian.test.ts",
  "tests/integrations/nginx.test.ts",
  "tests/integrations/object-storage.test.ts",
  "tests/integrations/python-client.test.ts",
  "tests/integrations/recipes.test.ts",
  "tests/integrations/schemathesis.test.ts",
  "tests/integrations/typescript-client.test.ts",
  "tests/integrations/docker-users.test.ts",
  "tests/integrations/openssh.test.ts",
  "tests/integrations/real-programs.test.ts",
  "tests/integrations/rolling-changes.test.ts",
  "tests/integrations/slurm-comparison.test.ts",
  "tests/integrations/slurm-programs.test.ts",
];

/** Each is a suite. All other test files are divided by their `TestKind`. */
const SUITE_DIRECTORY = /^tests\/(sim|scenarios|contracts|cluster|integrations|systems|vm)\//;

/** The other tests in its directory are unit tests. */
const FAULT_SEEDS = "tests/faults/seeds.test.ts";

const root = join(import.meta.dir, "..");
const files = ["cmd", "engine", "tests", "tui"].flatMap((directory) => [
  ...new Bun.Glob(`${directory}/**/*.test.{ts,tsx}`).scanSync(root),
]);
const classify = createClassifier(root);
const byKind = Map.groupBy(
  files.filter((path) => !SUITE_DIRECTORY.test(path) && path !== FAULT_SEEDS),
  classify,
);

const filesOfKind = (kind: TestKind): readonly string[] => byKind.get(kind) ?? [];

const filesIn = (directory: string): readonly string[] =>
  files.filter((path) => path.startsWith(`tests/${directory}/`) && !ONLY_LONG.includes(path));

const hasLongForm = (path: string): boolean =>
  readFileSync(join(root, path), "utf8").includes("isLongRun");

export const CPU_BOUND = { limit: 3600, lanes: 2, isCpuBound: true } as const;
const IN_PROCESS = { limit: 1200, lanes: 2, env: BRIEF_RUN_SETTINGS } as const;
const WITH_BINARY = { lanes: 3, rerunsFailures: true, usesBinary: true } as const;

export const SUITES: readonly Suite[] = [
  { name: "units", paths: filesOfKind("pure"), ...CPU_BOUND, env: BRIEF_RUN_SETTINGS },
  { name: "scenarios", paths: filesIn("scenarios"), ...CPU_BOUND },
  {
    name: "simulator",
    paths: filesIn("sim"),
    ...CPU_BOUND,
  },
  { name: "io", paths: filesOfKind("timed"), ...IN_PROCESS },
  { name: "nodes", paths: filesOfKind("cluster"), ...IN_PROCESS },
  { name: "contracts", paths: filesIn("contracts"), limit: 1200, lanes: 3, rerunsFailures: true },
  {
    name: "cluster",
    paths: filesIn("cluster"),
    limit: 1200,
    ...WITH_BINARY,
  },
  {
    name: "integrations",
    paths: filesIn("integrations"),
    limit: 1200,
    ...WITH_BINARY,
  },
  {
    name: "long",
    paths: files.filter((path) => ONLY_LONG.includes(path) || hasLongForm(path)),
    limit: 3600,
    ...WITH_BINARY,
    env: { NL_TEST_LONG: "1" },
    isOptional: true,
  },
  {
    name: "faults",
    paths: [FAULT_SEEDS],
    limit: 2400,
    lanes: 1,
    usesBinary: true,
    isOptional: true,
  },
  {
    name: "systems",
    paths: filesIn("systems"),
    limit: 2400,
    lanes: 1,
    usesBinary: true,
    isOptional: true,
    programs: { mmdebstrap: "mmdebstrap", docker: "docker.io" },
  },
  {
    name: "vm",
    paths: filesIn("vm"),
    limit: 5400,
    lanes: 1,
    usesBinary: true,
    isOptional: true,
    programs: {
      "qemu-system-x86_64": "qemu-system-x86",
      "qemu-system-aarch64": "qemu-system-arm",
      cpio: "cpio",
      gcc: "gcc",
      mmdebstrap: "mmdebstrap",
      debootstrap: "debootstrap",
      "mkfs.ext4": "e2fsprogs",
      ssh: "openssh-client",
    },
  },
];
