import { mkdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { open } from "node:fs/promises";
import { dirname, join } from "node:path";
import { orNull } from "../../lib/result.ts";
import type { SmallOutput } from "../../platform/task-host.ts";
import { notingFailure } from "../../storage/disk/failed-writes.ts";
import { listOutput } from "./stream-files.ts";
import type { TaskOutput } from "./task-output.ts";
import { isTrimmed } from "./trim-output.ts";

/** The files of an output directory by name, in base64. */
export type InlineFiles = Readonly<Record<string, string>>;

/** Below the size from which the agent moves artifacts into a pack, so these files never change. */
const INLINE_BYTES_MAX = 12 * 1024;
/** Concurrent syncs share a commit of the file system. */
const SYNCS_AT_ONCE = 16;
/** The directories of the attempt, of all attempts and of the host may be new too. */
const NEW_PARENTS = 3;

/**
 * Makes the output directory of a finished task survive a power failure. Small files are returned
 * for the exit record, whose sync many tasks share. Others are synced. Throws on a disk error.
 */
export async function makeDurable(
  output: TaskOutput,
  mayInline: boolean,
): Promise<InlineFiles | undefined> {
  const { directory } = output;
  output.writeOut();
  const names = listOutput(directory);
  if (names.length === 0) return undefined;
  const inline = mayInline ? orNull(() => readIfSmall(directory, names)) : null;
  if (inline !== null) return inline;
  const paths = [...names.map((name) => join(directory, name)), directory];
  for (let i = 0; i < NEW_PARENTS; i++) paths.push(dirname(paths.at(-1) ?? directory));
  for (let at = 0; at < paths.length; at += SYNCS_AT_ONCE) {
    await Promise.all(paths.slice(at, at + SYNCS_AT_ONCE).map(syncPath)).catch(
      notingFailure(directory),
    );
  }
  return undefined;
}

/** The files that a small output would have on disk. */
export function filesOf(small: SmallOutput): InlineFiles | undefined {
  const files = Object.entries(small).filter(([, base64]) => base64 !== "");
  if (files.length === 0) return undefined;
  return Object.fromEntries(files.map(([stream, base64]) => [`${stream}.head`, base64]));
}

/** Writes the files that are missing, or that a power failure has damaged. The journal keeps them. */
export function restoreFiles(directory: string, files: InlineFiles): void {
  if (isTrimmed(directory)) return;
  for (const [name, base64] of Object.entries(files)) {
    const path = join(directory, name);
    if (orNull(() => readFileSync(path, "base64")) === base64) continue;
    try {
      mkdirSync(directory, { recursive: true, mode: 0o700 });
      writeFileSync(path, base64, { encoding: "base64", mode: 0o600 });
    } catch {
      // The host must start on a full disk too. Readers report the damage.
    }
  }
}

function readIfSmall(directory: string, names: readonly string[]): InlineFiles | null {
  const files: Record<string, string> = {};
  let bytes = 0;
  for (const name of names) {
    const path = join(directory, name);
    bytes += name.length + statSync(path).size;
    if (bytes > INLINE_BYTES_MAX) return null;
    files[name] = readFileSync(path, "base64");
  }
  return files;
}

async function syncPath(path: string): Promise<void> {
  await using file = await open(path, "r");
  await file.sync();
}
