import { existsSync } from "node:fs";
import { CURRENT_TIER, TIERS, type Tier } from "../../tests/support/tier.ts";
import { hasFrozenCommit } from "../frozen/frozen-release.ts";
import {
  CLUSTER_AREAS,
  type FileAreas,
  INTEGRATION_AREAS,
  SMALL_SERVER_AREAS,
} from "./file-areas.ts";
import {
  CORE,
  GUESTS_WITHOUT_NODES,
  LAUNCHER,
  PACKAGE,
  PROGRAM,
  SIMULATED_CORE,
} from "./guarded-paths.ts";
import { filesOfTier, testFiles } from "./tiers.ts";

/** A unit of work with one result. The release tier repeats it only if that result is out of date. */
export type Part = {
  readonly name: string;
  readonly tier: Tier;
  readonly summary: string;
  /** Programs without which it does not start, each with its Debian package. */
  readonly programs?: Readonly<Record<string, string>>;
  /** The paths whose change repeats a release part, besides the files that it starts. Absent = all. */
  readonly guards?: readonly string[];
  /** Paths that it runs without importing them, and in which a failure can therefore be fixed. */
  readonly alsoRuns?: readonly string[];
} & (
  | {
      readonly kind: "files";
      readonly paths: () => readonly string[];
      readonly isSerial: boolean;
      /** With these, a change repeats only the files that it edits or in whose area it lies. */
      readonly areas?: FileAreas;
      /** It has only those files, so its pass renews an earlier pass of the whole part. */
      readonly isPartial?: boolean;
    }
  /** Its last line is `N passed, N failed`. */
  | { readonly kind: "script"; readonly words: readonly string[]; readonly skipReason?: string }
);

/** A part is stopped after this time. */
export const PART_MINUTES_MAX = 60;

/** etcd's scenario data is not part of this repository (CONTRIBUTING.md). */
const ETCD_SCENARIOS = process.env["NL_ETCD_SCENARIOS"] ?? "";

const VM_PROGRAMS = {
  "qemu-system-x86_64": "qemu-system-x86",
  "qemu-system-aarch64": "qemu-system-arm",
  cpio: "cpio",
  gcc: "gcc",
  mmdebstrap: "mmdebstrap",
  debootstrap: "debootstrap",
  "mkfs.ext4": "e2fsprogs",
  ssh: "openssh-client",
};

/** The files that need the whole machine, and therefore have parts of their own. */
const SERIAL = /^tests\/(faults\/seeds\.|systems\/|vm\/)/;
const INTEGRATION = /^tests\/integrations\//;
const CLUSTER = /^tests\/cluster\//;
/** With these, `long-cluster` would need the whole hour of a part on a slow machine. */
const SMALL_SERVER = /^tests\/cluster\/small-server/;
const SCHEDULE_HISTORY = /^tests\/(lineage|silence)\//;

export const PARTS: readonly Part[] = [
  {
    name: "default",
    tier: "default",
    summary: "The tests of the default tier",
    ...files("default"),
  },

  { name: "checks", tier: "ci", summary: "Format, lint, types and API", ...script("check.ts") },
  {
    name: "launcher",
    tier: "ci",
    summary: "The builds of the launcher and the starter match their source",
    ...script("build-launcher.ts --check"),
  },
  {
    name: "frozen-machine",
    tier: "ci",
    summary: "The frozen state machine matches its released commit",
    ...script("freeze-state-machine.ts --check"),
    ...(!hasFrozenCommit() && { skipReason: "this clone lacks the released commit" }),
  },
  {
    name: "etcd",
    tier: "ci",
    summary: "etcd's Raft scenarios",
    kind: "script",
    words: ["scripts/scenarios.ts", ETCD_SCENARIOS],
    ...(!existsSync(ETCD_SCENARIOS) && { skipReason: "NL_ETCD_SCENARIOS names no file" }),
  },
  {
    name: "simulator",
    tier: "ci",
    summary: "Simulator seeds that the tests do not use",
    ...script("sim.ts --layer all --seeds 500 --from 10000 --shrink"),
  },
  { name: "extended", tier: "ci", summary: "The tests of the CI tier", ...files("ci") },
  {
    name: "faults",
    tier: "ci",
    summary: "Random faults during an upgrade from the newest release",
    ...serial("tests/faults/seeds.test.ts"),
  },
  {
    name: "weeks",
    tier: "ci",
    summary: "The first four weeks of the year",
    ...script("year.ts --variant one-node --days 28"),
  },

  {
    name: "long",
    tier: "release",
    summary: "Long forms of unit tests, models and contracts",
    guards: [...PROGRAM, "tests/", "{cmd,engine,tui}/**/testing/**"],
    ...files(
      "release",
      (path) => ![CLUSTER, INTEGRATION, SCHEDULE_HISTORY].some((one) => one.test(path)),
    ),
  },
  {
    name: "long-cluster",
    tier: "release",
    summary: "Rare operations on real nodes, and all earlier releases",
    guards: [],
    areas: CLUSTER_AREAS,
    alsoRuns: PROGRAM,
    ...files("release", (path) => CLUSTER.test(path) && !SMALL_SERVER.test(path)),
  },
  {
    name: "small-servers",
    tier: "release",
    summary: "The loads that a server with 512 MiB must survive",
    guards: [],
    areas: SMALL_SERVER_AREAS,
    alsoRuns: PROGRAM,
    ...files("release", (path) => SMALL_SERVER.test(path)),
  },
  {
    name: "integrations",
    tier: "release",
    summary: "The remaining real programs",
    guards: [],
    areas: INTEGRATION_AREAS,
    alsoRuns: PROGRAM,
    ...files("release", (path) => INTEGRATION.test(path)),
  },
  {
    name: "new-docker",
    tier: "release",
    summary: "The Docker tests against version 28 or later, with the containerd image store",
    guards: ["engine/task-host/drivers/docker/", "tests/{contracts,integrations}/docker-*"],
    alsoRuns: [...PROGRAM, "tests/contracts/"],
    programs: { docker: "docker.io", "docker-registry": "docker-registry" },
    ...script("new-docker.ts"),
  },
  {
    name: "simulator-long",
    tier: "release",
    summary: "Thousands of simulator seeds",
    guards: SIMULATED_CORE,
    ...script("sim.ts --layer all --seeds 3000 --from 10000 --shrink"),
  },
  {
    name: "simulator-sqlite",
    tier: "release",
    summary: "Simulator seeds on the real log store",
    guards: SIMULATED_CORE,
    ...script("sim.ts --layer sqlite --seeds 40 --from 10000 --shrink"),
  },
  {
    name: "shell-histories",
    tier: "release",
    summary: "Thousands of histories of a schedule, compared with sh",
    guards: SIMULATED_CORE,
    ...script("shell-histories.ts 1 20000"),
  },
  {
    name: "schedule-histories",
    tier: "release",
    summary: "Thousands of histories of schedules, with their runs and alerts",
    guards: [
      ...SIMULATED_CORE,
      ...["engine/schedules/", "engine/leader/notify.ts", "tests/lineage/", "tests/silence/"],
    ],
    ...files("release", (path) => SCHEDULE_HISTORY.test(path)),
  },
  {
    name: "mutants",
    tier: "release",
    summary: "Every deliberate bug is detected",
    guards: SIMULATED_CORE,
    alsoRuns: ["**/*.test.ts", "**/testing/**", "tests/"],
    ...script("mutants.ts --starts 1 --seeds 5000 --known"),
  },
  {
    name: "fault-seeds",
    tier: "release",
    summary: "Two seeds of random faults without an upgrade",
    guards: CORE,
    ...script("faults.ts --seed 2 --count 2 --step 2"),
  },
  {
    name: "fault-upgrades",
    tier: "release",
    summary: "Nine more seeds with an upgrade from the newest release",
    guards: CORE,
    ...script("faults.ts --seed 3 --count 9 --step 2"),
  },
  {
    name: "systems",
    tier: "release",
    summary: "Other Linux systems",
    guards: CORE,
    alsoRuns: PACKAGE,
    programs: { mmdebstrap: "mmdebstrap", docker: "docker.io" },
    ...serial("tests/systems/systems.test.ts"),
  },
  ...testFiles()
    .filter((path) => path.startsWith("tests/vm/"))
    .map(guestPart),
  {
    name: "soak",
    tier: "release",
    summary: "Usage levels off during 50 minutes of jobs",
    guards: CORE,
    ...script("soak.ts --minutes 50"),
  },
  {
    name: "soak-small",
    tier: "release",
    summary: "The same for 8 minutes, with small tables",
    guards: CORE,
    ...script("soak.ts --minutes 8 --small-limits"),
  },
  {
    name: "year-one-node",
    tier: "release",
    summary: "A year on a small disk, without root",
    guards: CORE,
    ...script("year.ts --variant one-node"),
  },
  {
    name: "year-three-nodes",
    tier: "release",
    summary: "The same with root, Docker and an upgrade",
    guards: CORE,
    programs: { docker: "docker.io" },
    ...script("year.ts --variant three-nodes"),
  },
];

/** The parts of a tier, after those of the tiers that it includes. */
export const partsOf = (tier: Tier): readonly Part[] =>
  PARTS.filter((part) => TIERS.indexOf(part.tier) <= TIERS.indexOf(tier));

/** The part with this name, or else a group: `vm` stands for every `vm-…`. */
export function partsNamed(name: string): readonly Part[] {
  const exact = PARTS.filter((part) => part.name === name);
  return exact.length > 0 ? exact : PARTS.filter((part) => part.name.startsWith(`${name}-`));
}

export const isSerialFile = (path: string): boolean => SERIAL.test(path);

/** A part of chosen files, in the form that NL_TEST_TIER names. */
export function filesPart(name: string, paths: readonly string[]): Part {
  const isSerial = paths.some(isSerialFile);
  return { name, tier: CURRENT_TIER, summary: name, kind: "files", paths: () => paths, isSerial };
}

function guestPart(path: string): Part {
  const name = path.replace(/^tests\/vm\/(.*)\.test\.ts$/, "vm-$1");
  return {
    name,
    tier: "release",
    summary: "In a virtual machine",
    programs: VM_PROGRAMS,
    alsoRuns: PACKAGE,
    guards: GUESTS_WITHOUT_NODES.includes(name) ? LAUNCHER : CORE,
    ...serial(path),
  };
}

function files(tier: Tier, includes: (path: string) => boolean = () => true) {
  const paths = (): readonly string[] =>
    filesOfTier(tier).filter((path) => !isSerialFile(path) && includes(path));
  return { kind: "files", paths, isSerial: false } as const;
}

function serial(path: string) {
  return { kind: "files", paths: (): readonly string[] => [path], isSerial: true } as const;
}

function script(command: string) {
  return { kind: "script", words: `scripts/${command}`.split(" ") } as const;
}
