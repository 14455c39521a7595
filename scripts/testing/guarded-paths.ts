import { MUTANTS } from "../../tests/mutants/mutants.ts";

/** The paths that release parts guard, besides their own test code. `guards.ts` has the syntax. */

const inEngine = (names: string): readonly string[] =>
  names.split(" ").map((name) => `engine/${name}/`);

export const PROGRAM: readonly string[] = ["cmd/", "engine/", "proto/", "tui/", "package.json"];

export const MANUAL = "cmd/help/*.md";

export const CONSENSUS: readonly string[] = inEngine("raft replica storage platform lib");

/** What runs in the simulator. */
export const SIMULATED: readonly string[] = [
  ...CONSENSUS,
  ...inEngine("state scheduler leader executor blobs calendar model"),
  "proto/nl/",
];

/** What runs in a node while it executes jobs. */
export const NODE: readonly string[] = [...SIMULATED, ...inEngine("node transport task-host")];

export const MUTATED: readonly string[] = [
  ...SIMULATED,
  ...["tests/mutants/", "tests/sim/"],
  ...new Set(
    MUTANTS.flatMap(({ edits, detectedBy }) => [
      ...edits.map(({ file }) => file),
      ...(typeof detectedBy === "string" ? [] : [detectedBy.tests]),
    ]),
  ),
];

export const FAULTS: readonly string[] = [...NODE, ...inEngine("api client"), "tests/faults/"];

export const SOAK: readonly string[] = [...FAULTS, ...inEngine("security telemetry")];

export const YEAR: readonly string[] = [
  ...NODE,
  ...inEngine("api client notifications security/certificates"),
  "cmd/cli/real-world.ts",
  "cmd/doctor/",
  "tests/year/",
];

/** The sandboxes, and the contracts that other systems and kernels must meet. */
export const DRIVERS: readonly string[] = [
  "engine/task-host/",
  "tests/contracts/",
  "tests/contracts/{bridge,launcher,reused-containers,sandbox-*,task-driver,warm-sandbox}.test.ts",
];

export const PACKAGE: readonly string[] = [
  ...["scripts/debian/", "scripts/man/", "scripts/man.ts", "scripts/nl.service"],
  "package.json",
];

export const INSTALLATION: readonly string[] = [
  ...["scripts/{base-image.ts,fetch-bun,install.sh,nl,release.ts}", "scripts/release/"],
  ...["Dockerfile", "compose.yaml"],
  ...PACKAGE,
];

/** Units, the start at boot, cgroups, shutdown and the package. */
export const SERVICE: readonly string[] = [
  ...["cmd/agent/", "cmd/data-root/", "cmd/dev-cluster/", "cmd/cluster/add/"],
  ...inEngine("node task-host"),
  ...PACKAGE,
];

/** The README's examples, and the diagnosis of a machine on which they cannot run. */
export const FIRST_USE: readonly string[] = ["README.md", "cmd/dev-cluster/", "cmd/doctor/"];

/** By the name of the part. A new guest without a row guards the whole program. */
export const GUESTS: Readonly<Record<string, readonly string[]>> = {
  "vm-added-nodes": [...SERVICE, "cmd/cluster/", "cmd/nodes/"],
  "vm-apparmor": [...DRIVERS, ...FIRST_USE],
  "vm-docker": DRIVERS,
  "vm-kernels": DRIVERS,
  "vm-one-machine": [...SERVICE, "cmd/doctor/"],
  "vm-rolling-reboot": [...SERVICE, "cmd/cluster/rolling/"],
};
