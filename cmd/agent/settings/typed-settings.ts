import { parseSize } from "../../../engine/documents/sizes.ts";
import { unreachable } from "../../../engine/lib/assert.ts";
import type { NodeConfig } from "../../../engine/model/node/node-config.ts";
import type { SettingRow, SettingType } from "../../../engine/model/node/setting-row.ts";
import { SETTING_ROWS } from "../../../engine/model/node/setting-rows.ts";
import { integerValue } from "../../cli/args.ts";
import { durationFlag } from "../../cli/input/duration-flag.ts";
import { UsageError } from "../../cli/usage-error.ts";
import type { Setting } from "./settings.ts";

/** Null when the flag was not given. */
export function typedFlag(
  name: string,
  text: string | undefined,
  type: SettingType,
): string | number | null {
  if (text === undefined) return null;
  switch (type.kind) {
    case "text":
      return text;
    case "integer":
      return integerValue(name, text, type) ?? null;
    case "choice":
      return choiceFlag(name, text, type);
    case "duration":
      return durationFlag(name, text);
    case "size": {
      const size = parseSize(text);
      if (size.ok) return size.value;
      throw new UsageError(`--${name} must be a size, such as 512Mi or 20Gi, not "${text}"`);
    }
    default:
      return unreachable(type);
  }
}

export function choiceFlag<T extends string>(
  name: string,
  text: string | undefined,
  choice: { readonly values: readonly T[]; readonly noun?: string; readonly hint?: string },
): T | null {
  const { values, noun = name, hint = `one of: ${values.join(", ")}` } = choice;
  const found = values.find((value) => value === text) ?? null;
  if (found !== null || text === undefined) return found;
  throw new UsageError(`unknown ${noun} "${text}"`, hint);
}

/** The value of a setting that was not given, as it would be written; empty if it has none. */
export function formatDefault({ field, format }: Setting, config: NodeConfig): string {
  const row: SettingRow = SETTING_ROWS[field];
  const value = config[field];
  if (!("type" in row) || value === null) return format?.(config) ?? "";
  if (row.type.kind === "size") return `${Number(value) / 2 ** 20}Mi`;
  return row.type.kind === "duration" ? `${Number(value) / 3_600_000}h` : String(value);
}
