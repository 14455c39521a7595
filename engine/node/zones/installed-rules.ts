import { readFileSync } from "node:fs";
import { join } from "node:path";
import { orNull } from "../../lib/result.ts";
import type { Zone, ZoneRules } from "../../lib/time/zone-rules.ts";
import { parseTzif } from "./parse-tzif.ts";
import { shippedRules } from "./shipped-rules.ts";

const MACHINE_DIRECTORY = "/usr/share/zoneinfo";
/** A running node notices a system update within this time. */
const REREAD_MILLIS = 60_000;

let installed: { readonly rules: ZoneRules; readonly readAtMillis: number } | undefined;

/** The newer of this machine's rules and those that ship with nl. */
export function installedRules(): ZoneRules {
  const now = performance.now();
  if (installed === undefined || Math.abs(now - installed.readAtMillis) >= REREAD_MILLIS) {
    installed = { rules: newerRules(process.env["TZDIR"] || MACHINE_DIRECTORY), readAtMillis: now };
  }
  return installed.rules;
}

/** Of the same version, the directory's rules win, because a distribution may have patched them. */
export function newerRules(directory: string): ZoneRules {
  const shipped = shippedRules();
  const text = (name: string) => orNull(() => readFileSync(join(directory, name), "latin1"));
  // Linux has the version in the first line of `tzdata.zi`, and macOS in `+VERSION`.
  const source = text("tzdata.zi") ?? text("+VERSION") ?? "";
  const version = /^(?:# version )?(\d{4}[a-z]{1,3})\b/.exec(source)?.[1];
  if (version === undefined || isOlder(version, shipped.version)) return shipped;
  const fileNames = new Map(shipped.names().map((name) => [name.toLowerCase(), name]));
  const zones = new Map<string, Zone | undefined>();
  const readFile = (name: string): Zone | undefined => {
    const file = orNull(() => readFileSync(join(directory, name)));
    return file === null ? undefined : parseTzif(file);
  };
  const read = (name: string): Zone | undefined =>
    readFile(name) ?? readFile(targetOf(name, source)) ?? shipped.zone(name);
  return {
    version,
    names: shipped.names,
    zone(name) {
      const fileName = fileNames.get(name.toLowerCase());
      return fileName === undefined ? undefined : zones.getOrInsertComputed(fileName, read);
    },
  };
}

/** `2026z` is followed by `2026za`. */
export const isOlder = (version: string, other: string): boolean => version < other;

/** Debian and Ubuntu have the files of aliases such as `US/Pacific` in an optional package. */
const targetOf = (alias: string, source: string): string =>
  source.matchAll(/^L (\S+) (\S+)$/gm).find(([, , name]) => name === alias)?.[1] ?? alias;
