import { parseSize } from "../../../engine/documents/sizes.ts";
import type { NodeConfig } from "../../../engine/model/node/node-config.ts";
import { integerValue } from "../../cli/args.ts";
import { UsageError } from "../../cli/usage-error.ts";
import type { SettingValues } from "./settings.ts";

type Settings = NodeConfig["snapshots"];

const ENTRIES_MIN = 100;
const LOG_BYTES_MIN = 64 * 1024;
const COUNT_MAX = 1_000_000_000;

export function snapshotSettings(given: SettingValues, base: Settings): Settings {
  const entries =
    integerValue("snapshot-entries", given["snapshot-entries"], {
      min: ENTRIES_MIN,
      max: COUNT_MAX,
    }) ?? base.entries;
  return {
    entries,
    logBytes: logBytesOf(given) ?? base.logBytes,
    // More frequent snapshots imply a shorter retained log.
    keepEntries:
      integerValue("snapshot-keep", given["snapshot-keep"], { min: 0, max: COUNT_MAX }) ??
      Math.min(base.keepEntries, entries ?? base.keepEntries),
  };
}

function logBytesOf(given: SettingValues): number | null {
  const text = given["snapshot-bytes"];
  if (text === undefined) return null;
  const size = parseSize(text);
  if (size.ok && size.value >= LOG_BYTES_MIN) return size.value;
  throw new UsageError(`--snapshot-bytes must be a size of at least 64Ki, not "${text}"`);
}
