import { resolve } from "node:path";
import type { NodeConfig } from "../../../engine/model/node/node-config.ts";
import {
  type BackupSettings,
  isRegionName,
  type ObjectStoreAccess,
  parseObjectUrl,
} from "../../../engine/model/node/object-store-settings.ts";
import { SETTING_ROWS } from "../../../engine/model/node/setting-rows.ts";
import { flagNames, givenFlag, integerValue } from "../../cli/args.ts";
import { durationFlag } from "../../cli/input/duration-flag.ts";
import { UsageError } from "../../cli/usage-error.ts";
import { type SettingValues, settingArgs } from "./settings.ts";

/** Also flags of the commands that read a backup from object storage. */
export const STORE_ACCESS_ARGS = settingArgs([
  "store-endpoint",
  "store-region",
  "store-credentials",
]);

const BACKUP_DEFAULTS = { everyMillis: 3_600_000, keep: 24 };
const EVERY_MILLIS_MIN = 1_000;
const KEEP_MAX = 10_000;
const POST_QUANTUM_KEY = /^age1(?:tag)?pq1/;

/** No error repeats a URL or a key, because it may contain a secret. */
export function objectStoreFlags(given: SettingValues): NodeConfig["objectStore"] {
  const text = given.store ?? null;
  const settings = { ...readStoreAccess(given), backups: readBackupSettings(given) };
  if (text === "off") return text;
  if (text !== null) return { ...settings, url: readObjectUrl("--store", text) };
  const dependent = givenFlag(given, flagNames(SETTING_ROWS.objectStore.flags));
  if (dependent === undefined) return null;
  throw new UsageError(`--${dependent} requires --store`, "for example s3://bucket/prefix");
}

export function readObjectUrl(what: string, text: string): string {
  const url = parseObjectUrl(text);
  if (url !== null) return url;
  throw new UsageError(
    `${what} must have the form s3://bucket/prefix`,
    "a prefix has letters, digits and / . _ = -; the service and its keys are set separately",
  );
}

export function readStoreAccess(given: SettingValues): ObjectStoreAccess {
  const endpoint = given["store-endpoint"] ?? null;
  if (
    endpoint !== null &&
    !(/^https?:\/\/[\w.:[\]/-]+$/.test(endpoint) && URL.canParse(endpoint))
  ) {
    const message = "--store-endpoint must be an http or https URL without credentials";
    throw new UsageError(message, "for example https://s3.example.com:9000");
  }
  const region = given["store-region"] ?? null;
  if (region !== null && !isRegionName(region)) {
    throw new UsageError("--store-region must be the name of a region", "for example eu-west-1");
  }
  const file = given["store-credentials"];
  return { endpoint, region, credentialsFile: file === undefined ? null : resolve(file) };
}

function readBackupSettings(given: SettingValues): BackupSettings {
  const recipients = given["backup-recipient"] ?? [];
  if (!recipients.every((key) => /^age1[0-9a-z]{58,}$/.test(key))) {
    const hint = "it starts with age1; keep the private key off the nodes";
    throw new UsageError("--backup-recipient must be an age public key", hint);
  }
  // age would reject them only when the first backup is due.
  if (new Set(recipients.map((key) => POST_QUANTUM_KEY.test(key))).size > 1) {
    const message = "--backup-recipient cannot have both post-quantum and classic keys";
    throw new UsageError(message, "keep one kind; post-quantum keys start with age1pq1");
  }
  const every = given["backup-every"];
  const everyMillis =
    every === undefined ? BACKUP_DEFAULTS.everyMillis : durationFlag("backup-every", every);
  if (everyMillis < EVERY_MILLIS_MIN) {
    throw new UsageError(`--backup-every must be at least 1s, not "${every}"`);
  }
  const keep =
    integerValue("backup-keep", given["backup-keep"], { min: 1, max: KEEP_MAX }) ??
    BACKUP_DEFAULTS.keep;
  return { recipients, everyMillis, keep };
}
