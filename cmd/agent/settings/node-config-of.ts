import { availableParallelism } from "node:os";
import { resolve } from "node:path";
import { imageError } from "../../../engine/documents/jobs/image-reference.ts";
import { parseSize } from "../../../engine/documents/sizes.ts";
import { DRIVERS, PLACEMENTS } from "../../../engine/model/job-spec.ts";
import {
  defaultNodeConfig,
  type NodeConfig,
  PROFILES,
} from "../../../engine/model/node/node-config.ts";
import type { PlainAccess } from "../../../engine/model/node/plain-access.ts";
import { parseAddresses } from "../../cli/input/address-flag.ts";
import { durationFlag } from "../../cli/input/duration-flag.ts";
import type { Invocation } from "../../cli/invocation.ts";
import { UsageError } from "../../cli/usage-error.ts";
import { accountFlags } from "./account-flags.ts";
import { compatFlags } from "./compat-flags.ts";
import { nodeGpusOf } from "./gpu-flags.ts";
import { issuerFlags } from "./issuer-flags.ts";
import { labelFlags } from "./label-flags.ts";
import { notificationFlags } from "./notification-flags.ts";
import { objectStoreFlags } from "./object-store-flags.ts";
import { permissionFlags } from "./permission-flags.ts";
import { snapshotSettings } from "./snapshot-settings.ts";
import { urlFlag } from "./url-flag.ts";

/** Applies the given settings over the profile's defaults. Each reader throws a UsageError. */
export function nodeConfigOf(given: Invocation): NodeConfig {
  const base = defaultNodeConfig({ cores: availableParallelism(), profile: profileOf(given) });
  return {
    ...base,
    slots: slotsOf(given) ?? base.slots,
    bindHost: bindHostOf(given),
    webPort: webPortOf(given) ?? base.webPort,
    proxyUrl: proxyUrlOf(given),
    ownCertificate: ownCertificateOf(given),
    minFreeBytes: minFreeOf(given) ?? base.minFreeBytes,
    drainOnExitMillis: drainOnExitOf(given),
    copyLimitBytes: copyLimitOf(given) ?? base.copyLimitBytes,
    storeLimitBytes: storeLimitOf(given) ?? base.storeLimitBytes,
    objectStore: objectStoreFlags(given),
    keepJobsMillis: keepJobsOf(given) ?? base.keepJobsMillis,
    placement: placementOf(given),
    labels: labelFlags(given),
    callsPerSecond: callRateOf(given) ?? base.callsPerSecond,
    campaigns: !given.isSet("no-campaign"),
    holdLevel: holdLevelOf(given),
    drivers: {
      ...base.drivers,
      choice: driverOf(given),
      plainFor: plainAccessOf(given),
      defaultImage: imageOf(given) ?? base.drivers.defaultImage,
    },
    permissions: permissionsOf(given),
    notifications: notificationFlags(given),
    snapshots: snapshotSettings(given, base.snapshots),
    record: recordOf(given),
    membersAt: membersAtOf(given),
    issuers: issuerFlags(given),
    compat: compatFlags(given),
  };
}

export const profileOf = (given: Invocation): NodeConfig["profile"] =>
  oneOf("profile", PROFILES, given.text("profile") ?? "development");

export const driverOf = (given: Invocation): NodeConfig["drivers"]["choice"] =>
  oneOf("driver", DRIVERS, given.text("driver") ?? "auto");

/**
 * The plain driver needs permission in every profile. `--driver plain` grants it, except on a node
 * with an owner.
 */
function plainAccessOf(given: Invocation): PlainAccess {
  const { plain, plainAsRoot, owner } = permissionFlags(given);
  const isChosen = driverOf(given) === "plain";
  if (plain || (owner === null && (isChosen || plainAsRoot))) {
    // Only root can run a job as another user; nl's own account can read its keys.
    return process.getuid?.() === 0 && !plainAsRoot ? "everyone" : "admins";
  }
  const isLocal = profileOf(given) === "development";
  if (owner !== null && (isLocal || isChosen)) return owner.principal;
  return isLocal && given.isSet("ephemeral") ? "admins" : "nobody";
}

/** Only in development does the owner get nl's own account without asking for it. */
function permissionsOf(given: Invocation): NodeConfig["permissions"] {
  const permissions = permissionFlags(given);
  const owner = profileOf(given) === "development" ? permissions.owner : null;
  const offeredGpus = permissions.gpus ? nodeGpusOf(given) : permissions.offeredGpus;
  return { ...permissions, offeredGpus, ...accountFlags(given, owner?.principal) };
}

export function imageOf(given: Invocation): string | null {
  const image = given.text("image");
  const fault = image === null ? null : imageError(image);
  if (fault === null) return image;
  throw new UsageError(`--image "${image}" ${fault}`, "for example alpine:3.20");
}

export const placementOf = (given: Invocation): NodeConfig["placement"] =>
  oneOf("placement", PLACEMENTS, given.text("placement") ?? "least-loaded");

const ROLES = ["server", "server,worker", "worker"] as const;
export const rolesOf = (given: Invocation) =>
  oneOf(
    "roles",
    ROLES,
    given.text("roles") ?? "server,worker",
    "server, or server,worker, or worker",
  );

const LEVELS = ["debug", "info", "warn", "error"] as const;
export const logLevelOf = (given: Invocation) =>
  oneOf("log level", LEVELS, given.text("log-level") ?? "info");

function oneOf<T extends string>(
  what: string,
  known: readonly T[],
  text: string,
  hint = `one of: ${known.join(", ")}`,
): T {
  const found = known.find((one) => one === text);
  if (found !== undefined) return found;
  throw new UsageError(`unknown ${what} "${text}"`, hint);
}

export const slotsOf = (given: Invocation): number | null => given.integer("slots", 1, 10_000);

export const callRateOf = (given: Invocation): number | null =>
  given.integer("call-rate", 1, 1_000_000);

const HOST = /^[A-Za-z0-9.:-]+$/;

export function bindHostOf(given: Invocation): string | null {
  const host = given.text("bind")?.replace(/^\[|\]$/g, "") ?? null;
  // The ports come from --listen and --http.
  const isHost = host === null || (HOST.test(host) && !/^[^:]*:\d+$/.test(host));
  if (isHost) return host;
  throw new UsageError(`--bind must be a host without a port, not "${host}"`, "--bind 0.0.0.0");
}

export const webPortOf = (given: Invocation): NodeConfig["webPort"] | null =>
  given.text("web") === "off" ? "off" : given.integer("web", 1, 65_535);

export const proxyUrlOf = (given: Invocation): string | null => urlFlag(given, "proxy-url");

export function ownCertificateOf(given: Invocation): NodeConfig["ownCertificate"] {
  const certificate = given.text("https-cert");
  const key = given.text("https-key");
  if (certificate === null && key === null) return null;
  if (certificate === null) throw new UsageError("--https-key requires --https-cert FILE");
  if (key === null) throw new UsageError("--https-cert requires --https-key FILE");
  return { certificate: resolve(certificate), key: resolve(key) };
}

/** A level above all known ones is accepted and has no effect. */
const HOLD_LEVEL_MAX = 1_000;
export const holdLevelOf = (given: Invocation): number | null =>
  given.integer("hold-level", 1, HOLD_LEVEL_MAX);

export function minFreeOf(given: Invocation): number | null {
  const text = given.text("min-free");
  if (text === null) return null;
  const size = parseSize(text);
  if (!size.ok) throw new UsageError(`--min-free "${text}" ${size.error}`);
  return size.value;
}

/** Timers overflow before a month, and no machine waits a week to shut down. */
const DRAIN_MILLIS_MAX = 7 * 24 * 3_600_000;

/** A duration of 0 disables the drain. */
export function drainOnExitOf(given: Invocation): number | null {
  const text = given.text("drain-on-exit");
  const millis = text === null ? 0 : durationFlag("drain-on-exit", text);
  if (millis <= DRAIN_MILLIS_MAX) return millis === 0 ? null : millis;
  throw new UsageError(
    `--drain-on-exit "${text}" is too long`,
    "the maximum is 7d; 0 disables the drain",
  );
}

export function keepJobsOf(given: Invocation): number | null {
  const text = given.text("keep-jobs");
  return text === null ? null : durationFlag("keep-jobs", text);
}

/** With a join token `--addr` is where to join; later it locates the members if they all moved. */
function membersAtOf(given: Invocation): readonly string[] {
  const text = given.text("addr");
  return text === null || given.isGiven("join") ? [] : parseAddresses(text);
}

export const copyLimitOf = (given: Invocation): number | null => sizeOf(given, "copy-limit");
export const storeLimitOf = (given: Invocation): number | null => sizeOf(given, "store-limit");

function sizeOf(given: Invocation, flag: string): number | null {
  const text = given.text(flag);
  if (text === null) return null;
  const size = parseSize(text);
  if (size.ok) return size.value;
  throw new UsageError(`--${flag} must be a size, such as 512Mi or 20Gi, not "${text}"`);
}

const RECORD_SIZE = "256Mi";
const RECORD_BYTES_MIN = 1024 * 1024;

export function recordOf(given: Invocation): NodeConfig["record"] {
  const path = given.text("record");
  const size = given.text("record-bytes");
  if (path === null) {
    if (size !== null) throw new UsageError("--record-bytes requires --record FILE");
    return null;
  }
  const maxBytes = parseSize(size ?? RECORD_SIZE);
  if (!maxBytes.ok || maxBytes.value < RECORD_BYTES_MIN) {
    throw new UsageError(`--record-bytes must be a size of at least 1Mi, not "${size}"`);
  }
  return { path: resolve(path), maxBytes: maxBytes.value };
}
