import { cpSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { compileSource, extractRelease, type Release } from "../cluster/harness/old-build.ts";
import { heapModule } from "./heap-probe.ts";
import { clockModule, type SharedClock } from "./shared-clock.ts";
import { BALLAST_BYTES } from "./year-disk.ts";

/** A file, a pattern that must match in it, and the replacement. */
type Edit = readonly [path: string, pattern: RegExp, replacement: string];

const REPOSITORY = join(import.meta.dir, "../..");
const SOURCES = ["cmd", "engine", "tui", "proto", "scripts"];
const SETTINGS = ["package.json", "bun.lock", "tsconfig.json"];

/** The `Clock` port, and the processes that stamp times without it. */
const CLOCK_READERS = [
  "engine/node/bun-platform.ts",
  "engine/task-host/tasks/tasks.ts",
  "engine/task-host/wire.ts",
  "engine/api/http/input.ts",
  "cmd/cli/real-world.ts",
];

const constant = (path: string, name: string, value: number): Edit => [
  `engine/${path}`,
  new RegExp(`(?<=const ${name} = )[^;]+`),
  `${value}`,
];

const setting = (path: string, name: string, value: number): Edit => [
  `engine/${path}`,
  new RegExp(`(?<=^  ${name}: )[^,]+(?=,$)`, "m"),
  `${value}`,
];

const KIB = 1024;

/** Leases, elections and the detection of failures keep their real times. */
const EDITS: readonly Edit[] = [
  // gRPC compares its deadlines with the real time.
  ["engine/api/grpc/grpc-caller.ts", /(?<=at - )clock\.now\(\)/, "Date.now()"],
  ["engine/transport/grpc/grpc-leader-link.ts", /this\.#clock\.now\(\)/, "Date.now()"],
  // Files have real times too.
  ["engine/storage/job-data/upload-directory.ts", /LIMITS\.newUploadMillis/, "2000"],
  ["engine/node/bun-platform.ts", /new Date\(\)/, "new Date(shiftedNow())"],

  // Housekeeping.
  constant("schedules/leader/fire-schedules.ts", "POLL_MILLIS_MAX", 50),
  constant("schedules/leader/fire-schedules.ts", "RETRY_MILLIS", 50),
  constant("schedules/leader/maintain-run-records.ts", "POLL_MILLIS", 1_000),
  constant("schedules/leader/watch-schedules.ts", "POLL_MILLIS", 100),
  constant("leader/notify.ts", "GATHER_MILLIS", 50),
  constant("leader/blobs/trim-stores.ts", "LOW_DISK_DELAY", 0.05),
  constant("storage/disk/disk-watch.ts", "POLL_MILLIS", 200),
  constant("storage/job-data/blob-bundles.ts", "COMPACT_MILLIS", 500),
  setting("leader/settings.ts", "watchMillis", 250),
  setting("leader/settings.ts", "nodeAlertMillis", 500),
  setting("leader/settings.ts", "endedMillisMin", 500),
  setting("leader/settings.ts", "collectMillis", 250),
  setting("blobs/settings.ts", "batchMillis", 50),
  setting("blobs/settings.ts", "pollMillis", 250),
  setting("blobs/settings.ts", "retryMillis", 100),
  setting("blobs/settings.ts", "releaseMillis", 100),
  setting("blobs/settings.ts", "cacheMillis", 1_000),
  setting("blobs/settings.ts", "auditMillis", 30_000),
  setting("blobs/settings.ts", "scrubPollMillis", 2_000),

  // Files that are rotated or compacted reach their limits within the first months.
  constant("security/audit/audit-file.ts", "FILE_BYTES_MAX", 16 * KIB),
  constant("node/node-log.ts", "LOG_BYTES_MAX", 256 * KIB),
  constant("task-host/tasks/journal.ts", "COMPACT_BYTES", 128 * KIB),
  constant("storage/sqlite-log.ts", "WAL_BYTES_MAX", 512 * KIB),
  constant("storage/job-data/blob-bundles.ts", "BUNDLE_BYTES_MAX", 128 * KIB),
];

/** The reserve for a full disk is small compared with a store. */
const SMALL_RESERVE: readonly Edit[] = [
  constant("storage/disk/assess-disk.ts", "BALLAST_BYTES", BALLAST_BYTES),
  constant("storage/disk/assess-disk.ts", "FULL_BYTES", BALLAST_BYTES),
];

export const buildForYear = (
  binary: string,
  clock: SharedClock,
  release?: Release,
): Promise<void> => buildWithClock(binary, clock, { release, edits: SMALL_RESERVE });

/**
 * Builds nl with a shared clock and short intervals, from the working tree or from a release. It
 * edits a copy of the source, so that no release needs code for this test.
 */
export async function buildWithClock(
  binary: string,
  clock: SharedClock,
  {
    release,
    edits = [],
  }: { readonly release?: Release | undefined; readonly edits?: readonly Edit[] } = {},
): Promise<void> {
  const directory = `${binary}.source`;
  mkdirSync(directory);
  if (release === undefined) copyWorkingTree(directory);
  else await extractRelease(release, directory);
  const module = join(directory, "test-hooks.js");
  writeFileSync(module, clockModule(clock.path) + heapModule(dirname(binary)));
  const imported = `import { shiftedNow } from ${JSON.stringify(module)};\n`;
  const shifts = CLOCK_READERS.flatMap((path): Edit[] => [
    [path, /Date\.now\(\)/g, "shiftedNow()"],
    [path, /^/, imported],
  ]);
  for (const edit of [...shifts, ...EDITS, ...edits]) applyEdit(directory, edit);
  await compileSource(directory, binary);
  rmSync(directory, { recursive: true });
}

function copyWorkingTree(directory: string): void {
  const filter = (path: string): boolean => !path.endsWith(".test.ts");
  for (const name of [...SOURCES, ...SETTINGS]) {
    cpSync(join(REPOSITORY, name), join(directory, name), { recursive: true, filter });
  }
}

function applyEdit(directory: string, [path, pattern, replacement]: Edit): void {
  const text = readFileSync(join(directory, path), "utf8");
  if (text.search(pattern) < 0) {
    throw new Error(`${path} no longer matches ${pattern}: update tests/year/test-build.ts`);
  }
  writeFileSync(join(directory, path), text.replace(pattern, replacement));
}
