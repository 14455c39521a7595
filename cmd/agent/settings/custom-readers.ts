import { resolve } from "node:path";
import { imageError } from "../../../engine/documents/jobs/image-reference.ts";
import { nodeLabelError } from "../../../engine/documents/jobs/sandbox-rules.ts";
import { parseSize } from "../../../engine/documents/sizes.ts";
import { DRIVERS } from "../../../engine/model/job-spec.ts";
import type { NodeConfig } from "../../../engine/model/node/node-config.ts";
import type { SETTING_ROWS, SettingField } from "../../../engine/model/node/setting-rows.ts";
import { integerValue } from "../../cli/args.ts";
import { durationFlag } from "../../cli/input/duration-flag.ts";
import { UsageError } from "../../cli/usage-error.ts";
import { accountFlags } from "./account-flags.ts";
import { compatFlags } from "./compat-flags.ts";
import { issuerFlags } from "./issuer-flags.ts";
import { notificationFlags } from "./notification-flags.ts";
import { objectStoreFlags } from "./object-store-flags.ts";
import { permissionFlags } from "./permission-flags.ts";
import type { SettingValues } from "./settings.ts";
import { snapshotSettings } from "./snapshot-settings.ts";
import { choiceFlag } from "./typed-settings.ts";
import { urlFlag } from "./url-flag.ts";

type CustomField = {
  [F in SettingField]: (typeof SETTING_ROWS)[F] extends { readonly type: object } ? never : F;
}[SettingField];

/** The readers of the rows that have no `type`. Null keeps the default. */
export const CUSTOM_READERS: {
  readonly [F in CustomField]: (given: SettingValues, base: NodeConfig) => NodeConfig[F] | null;
} = {
  bindHost: readBindHost,
  webPort: (given) =>
    given.web === "off" ? "off" : (integerValue("web", given.web, { min: 1, max: 65_535 }) ?? null),
  proxyUrl: (given) => urlFlag("proxy-url", given["proxy-url"]),
  ownCertificate: readOwnCertificate,
  drivers: (given, { drivers }) => ({
    ...drivers,
    choice: choiceFlag("driver", given.driver, { values: DRIVERS }) ?? drivers.choice,
    defaultImage: readImage(given) ?? drivers.defaultImage,
  }),
  minFreeBytes: readMinFree,
  drainOnExitMillis: readDrainOnExit,
  idleExitMillis: (given) => readDepartureLimit(given, "idle-exit"),
  lifetimeMillis: (given) => readDepartureLimit(given, "lifetime"),
  objectStore: objectStoreFlags,
  labels: labelFlags,
  campaigns: (given) => !given["no-campaign"],
  record: readRecord,
  permissions: (given) => ({ ...permissionFlags(given), ...accountFlags(given) }),
  notifications: notificationFlags,
  snapshots: (given, { snapshots }) => snapshotSettings(given, snapshots),
  issuers: issuerFlags,
  compat: compatFlags,
};

const HOST = /^[A-Za-z0-9.:-]+$/;

function readBindHost(given: SettingValues): string | null {
  const host = given.bind?.replace(/^\[|\]$/g, "") ?? null;
  // The ports come from --listen and --http.
  const isHost = host === null || (HOST.test(host) && !/^[^:]*:\d+$/.test(host));
  if (isHost) return host;
  throw new UsageError(`--bind must be a host without a port, not "${host}"`, "--bind 0.0.0.0");
}

function readOwnCertificate(given: SettingValues): NodeConfig["ownCertificate"] {
  const certificate = given["https-cert"];
  const key = given["https-key"];
  if (certificate === undefined && key === undefined) return null;
  if (certificate === undefined) throw new UsageError("--https-key requires --https-cert FILE");
  if (key === undefined) throw new UsageError("--https-cert requires --https-key FILE");
  return { certificate: resolve(certificate), key: resolve(key) };
}

function readImage(given: SettingValues): string | null {
  const image = given.image ?? null;
  const error = image === null ? null : imageError(image);
  if (error === null) return image;
  throw new UsageError(`--image "${image}" ${error}`, "for example alpine:3.20");
}

function readMinFree(given: SettingValues): number | null {
  const text = given["min-free"];
  if (text === undefined) return null;
  const size = parseSize(text);
  if (!size.ok) throw new UsageError(`--min-free "${text}" ${size.error}`);
  return size.value;
}

/** Timers overflow before a month, and no machine waits a week to shut down. */
const DRAIN_MILLIS_MAX = 7 * 24 * 3_600_000;

/** A duration of 0 disables the drain. */
function readDrainOnExit(given: SettingValues): number | null {
  const text = given["drain-on-exit"];
  const millis = text === undefined ? 0 : durationFlag("drain-on-exit", text);
  if (millis <= DRAIN_MILLIS_MAX) return millis === 0 ? null : millis;
  throw new UsageError(
    `--drain-on-exit "${text}" is too long`,
    "the maximum is 7d; 0 disables the drain",
  );
}

/** Zero could mean "at once" as well as "never". */
function readDepartureLimit(given: SettingValues, flag: "idle-exit" | "lifetime"): number | null {
  const text = given[flag];
  const millis = text === undefined ? null : durationFlag(flag, text);
  if (millis !== 0) return millis;
  throw new UsageError(`--${flag} must be greater than zero`, "for no limit, omit the flag");
}

const RECORD_SIZE = "256Mi";
const RECORD_BYTES_MIN = 1024 * 1024;

function readRecord(given: SettingValues): NodeConfig["record"] {
  const path = given.record;
  const size = given["record-bytes"];
  if (path === undefined) {
    if (size !== undefined) throw new UsageError("--record-bytes requires --record FILE");
    return null;
  }
  const maxBytes = parseSize(size ?? RECORD_SIZE);
  if (!maxBytes.ok || maxBytes.value < RECORD_BYTES_MIN) {
    throw new UsageError(`--record-bytes must be a size of at least 1Mi, not "${size}"`);
  }
  return { path: resolve(path), maxBytes: maxBytes.value };
}

/** Labels that nl sets itself: `node` on every node, and `nl.*` for what jobs may use there. */
const RESERVED = /^(?:node$|nl\.)/;

/** `KEY=VALUE`, or `KEY` alone. */
function labelFlags(args: SettingValues): Readonly<Record<string, string>> {
  const labels = (args.label ?? []).map((text) => {
    const [name = "", ...value] = text.split("=");
    if (nodeLabelError("label", [text]) !== null) {
      throw new UsageError(`--label: "${text}" is not KEY=VALUE`, "--label gpu=a100");
    }
    if (RESERVED.test(name)) {
      throw new UsageError(`--label: ${name} is reserved`, "choose another name");
    }
    return [name, value.join("=")] as const;
  });
  return Object.fromEntries(labels);
}
