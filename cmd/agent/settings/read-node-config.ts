import { availableParallelism } from "node:os";
import { defaultNodeConfig } from "../../../engine/model/node/default-node-config.ts";
import type { NodeConfig } from "../../../engine/model/node/node-config.ts";
import type { PlainAccess } from "../../../engine/model/node/plain-access.ts";
import type { SettingRow } from "../../../engine/model/node/setting-row.ts";
import { SETTING_ROWS, type SettingField } from "../../../engine/model/node/setting-rows.ts";
import { parseAddresses } from "../../cli/input/address-flag.ts";
import { accountFlags } from "./account-flags.ts";
import { CUSTOM_READERS } from "./custom-readers.ts";
import { nodeGpusOf } from "./gpu-flags.ts";
import { type SettingValues, settingValue } from "./settings.ts";
import { typedFlag } from "./typed-settings.ts";

/** Applies the given settings over the profile's defaults. Throws a UsageError for an invalid one. */
export function readNodeConfig(given: SettingValues): NodeConfig {
  const profile = readSetting(given, "profile");
  const base = defaultNodeConfig({ cores: availableParallelism(), profile });
  const fields = Object.keys(SETTING_ROWS) as SettingField[];
  const values = fields.map((field) => [field, readSetting(given, field, base)]);
  const config: NodeConfig = { ...base, ...Object.fromEntries(values) };
  return {
    ...config,
    drivers: { ...config.drivers, plainFor: readPlainAccess(given, config) },
    permissions: readPermissions(given, config),
    membersAt: readMemberAddresses(given),
  };
}

/** The value of one row, or else its value in `base`. Errors are worded for the flag. */
export function readSetting<F extends SettingField>(
  given: SettingValues,
  field: F,
  base: NodeConfig = defaultNodeConfig({ cores: 1, profile: "development" }),
): NodeConfig[F] {
  const row: SettingRow = SETTING_ROWS[field];
  const value =
    "type" in row
      ? typedFlag(row.flag, settingValue(given, row.flag)?.toString(), row.type)
      : CUSTOM_READERS[field as keyof typeof CUSTOM_READERS](given, base);
  return (value ?? base[field]) as NodeConfig[F];
}

/**
 * The plain driver needs permission in every profile. `--driver plain` grants it, except on a node
 * with an owner.
 */
function readPlainAccess(given: SettingValues, config: NodeConfig): PlainAccess {
  const { plain, plainAsRoot, owner } = config.permissions;
  const isChosen = config.drivers.choice === "plain";
  if (plain || (owner === null && (isChosen || plainAsRoot))) {
    // Only root can run a job as another user; nl's own account can read its keys.
    return process.getuid?.() === 0 && !plainAsRoot ? "everyone" : "admins";
  }
  const isLocal = config.profile === "development";
  if (owner !== null && (isLocal || isChosen)) return owner.principal;
  return isLocal && given.ephemeral ? "admins" : "nobody";
}

/** Only in development does the owner get nl's own account without asking for it. */
function readPermissions(
  given: SettingValues,
  { profile, permissions }: NodeConfig,
): NodeConfig["permissions"] {
  const owner = profile === "development" ? permissions.owner : null;
  const offeredGpus = permissions.gpus ? nodeGpusOf(given) : permissions.offeredGpus;
  return { ...permissions, offeredGpus, ...accountFlags(given, owner?.principal) };
}

/** With a join token `--addr` is where to join; later it locates the members if they all moved. */
function readMemberAddresses(given: SettingValues): readonly string[] {
  const text = given.addr;
  return text === undefined || given.join !== undefined ? [] : parseAddresses(text);
}
