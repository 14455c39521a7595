import { $ } from "bun";
import { isOlder, newerRules } from "../../engine/node/zones/installed-rules.ts";
import { shippedRules } from "../../engine/node/zones/shipped-rules.ts";
import manifest from "../../package.json";

const PACKAGE = "moment-timezone";

/** Why the time zone rules inside nl are not fit for a release; null if they are current. */
export async function staleZoneRules(directory = "/usr/share/zoneinfo"): Promise<string | null> {
  const { version } = shippedRules();
  const machine = newerRules(directory).version;
  if (isOlder(version, machine)) {
    return `nl ships the time zone rules ${version}, but this machine has ${machine}; update ${PACKAGE}`;
  }
  const latest = await $`npm view ${PACKAGE} version`.quiet().nothrow();
  if (latest.exitCode !== 0) return `cannot check for newer time zone rules: ${latest.stderr}`;
  const newest = latest.text().trim();
  return newest === manifest.dependencies[PACKAGE]
    ? null
    : `the time zone rules ${version} may be out of date; update ${PACKAGE} to ${newest}`;
}
