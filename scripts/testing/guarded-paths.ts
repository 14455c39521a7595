/** The paths whose change repeats a whole release part. `guards.ts` has the syntax. */

export const PROGRAM: readonly string[] = [
  ...["cmd/", "engine/", "proto/", "tui/"],
  ...["{bunfig.toml,package.json,tsconfig.json}", "scripts/build.ts"],
];

/** Raft, storage and snapshots, as far as they run in the simulator. */
export const SIMULATED_CORE: readonly string[] = [
  ...["engine/raft/", "engine/replica/", "engine/storage/", "engine/state/snapshot/"],
  "engine/lib/bytes/crc32c.ts",
  "engine/model/wire/snapshot-head.ts",
  "engine/platform/{log-store,snapshot-link,snapshot-store}.ts",
  // They encode the records of a snapshot.
  "engine/state/store/{later-fields,record-fields,record-kind}.ts",
  "engine/state/store/{enum-numbers,record-walk,snapshot-bytes}.ts",
  ...["engine/state/hash/", "engine/state/cluster/restored-index.ts"],
];

export const LAUNCHER: readonly string[] = [
  "engine/task-host/drivers/launcher/",
  // The filter that it installs, and the calls that start it.
  ...["engine/task-host/drivers/seccomp/", "engine/task-host/libc.ts"],
];

/** Raft, storage, snapshots and the launcher. A real node runs all of them. */
export const CORE: readonly string[] = [
  ...SIMULATED_CORE,
  ...LAUNCHER,
  "engine/transport/snapshots/",
  "engine/transport/message-codec.ts",
  "proto/nl/v1/raft.proto",
];

/** These guests run the contracts of drivers, and no node. */
export const GUESTS_WITHOUT_NODES: readonly string[] = ["vm-docker", "vm-kernels"];

/** A failure of any part may be fixed in these, except in `PRESENTATION`. */
export const NODE_CODE: readonly string[] = ["cmd/", "engine/", "proto/"];
export const PRESENTATION: readonly string[] = ["cmd/help/", "engine/ui/"];

export const PACKAGE: readonly string[] = ["scripts/debian/", "scripts/nl.service"];
