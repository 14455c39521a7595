import { parseSize } from "../../../engine/documents/sizes.ts";
import type { NodeConfig } from "../../../engine/model/node/node-config.ts";
import type { Invocation } from "../../cli/invocation.ts";
import { UsageError } from "../../cli/usage-error.ts";

type Settings = NodeConfig["snapshots"];

const ENTRIES_MIN = 100;
const LOG_BYTES_MIN = 64 * 1024;
const COUNT_MAX = 1_000_000_000;

export function snapshotSettings(given: Invocation, base: Settings): Settings {
  const entries = given.integer("snapshot-entries", ENTRIES_MIN, COUNT_MAX) ?? base.entries;
  return {
    entries,
    logBytes: logBytesOf(given) ?? base.logBytes,
    // More frequent snapshots imply a shorter retained log.
    keepEntries:
      given.integer("snapshot-keep", 0, COUNT_MAX) ??
      Math.min(base.keepEntries, entries ?? base.keepEntries),
  };
}

function logBytesOf(given: Invocation): number | null {
  const text = given.text("snapshot-bytes");
  if (text === null) return null;
  const size = parseSize(text);
  if (size.ok && size.value >= LOG_BYTES_MIN) return size.value;
  throw new UsageError(`--snapshot-bytes must be a size of at least 64Ki, not "${text}"`);
}
