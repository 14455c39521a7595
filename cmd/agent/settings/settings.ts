import type { ArgDef, ArgsDef } from "citty";
import { DEFAULT_IMAGE, DRIVERS, PLACEMENTS } from "../../../engine/model/job-spec.ts";
import { type NodeConfig, PROFILES } from "../../../engine/model/node/node-config.ts";
import type { Invocation } from "../../cli/invocation.ts";
import { ACCOUNT_ARGS, ACCOUNT_REPEAT, accountFlags } from "./account-flags.ts";
import { COMPAT_ARGS, compatFlags } from "./compat-flags.ts";
import { ISSUER_ARGS, ISSUER_LIST, ISSUER_REPEAT, issuerFlags } from "./issuer-flags.ts";
import { labelFlags } from "./label-flags.ts";
import {
  bindHostOf,
  callRateOf,
  copyLimitOf,
  drainOnExitOf,
  driverOf,
  holdLevelOf,
  imageOf,
  keepJobsOf,
  logLevelOf,
  minFreeOf,
  ownCertificateOf,
  placementOf,
  profileOf,
  proxyUrlOf,
  recordOf,
  rolesOf,
  slotsOf,
  storeLimitOf,
  webPortOf,
} from "./node-config-of.ts";
import { NOTIFICATION_ARGS, NOTIFICATION_REPEAT, notificationFlags } from "./notification-flags.ts";
import { objectStoreFlags, STORE_ARGS } from "./object-store-flags.ts";
import { PERMISSION_ARGS, PERMISSION_REPEAT, permissionFlags } from "./permission-flags.ts";
import { SNAPSHOT_ARGS, snapshotSettings } from "./snapshot-settings.ts";

/** A node setting: a flag of `nl agent`, a field of its file and an environment variable. */
export type Setting = {
  readonly type: "string" | "boolean";
  readonly valueHint?: string;
  readonly description: string;
  /** Throws a UsageError, worded for the flag, if the value is invalid. */
  readonly read: (given: Invocation) => unknown;
  /** Placeholder values of the settings that this one requires, so it can be validated alone. */
  readonly companions?: Readonly<Record<string, string>>;
  /** The field that `nl config reload` updates; absent if the setting needs a restart. */
  readonly reloads?: Reloadable;
  /** The default value, for display; absent if there is none. */
  readonly fallback?: (base: NodeConfig) => string;
};

/** A configuration field, or the log level. */
export type Reloadable = keyof NodeConfig | "logLevel";

const sizeOf = (bytes: number): string => `${bytes / 2 ** 20}Mi`;
const asGiven = (): null => null;

export const DIRECTORY_ARGS = {
  dir: { type: "string", valueHint: "DIR", description: "Data directory of the node" },
} as const;

/** In the order of the manual. */
export const SETTINGS: Readonly<Record<string, Setting>> = {
  ...rows(DIRECTORY_ARGS, asGiven),
  profile: {
    type: "string",
    valueHint: "NAME",
    read: profileOf,
    description: `Security profile: ${PROFILES.join(", ")} (nl help config)`,
    fallback: ({ profile }) => profile,
  },
  roles: {
    type: "string",
    valueHint: "LIST",
    read: rolesOf,
    fallback: () => "server,worker",
    description: "Node roles: server,worker (default), server, or worker (no vote, no Raft log)",
  },
  bind: {
    type: "string",
    valueHint: "HOST",
    read: bindHostOf,
    description: "Address to bind to, such as 0.0.0.0, when --listen is a NAT address",
  },
  web: {
    type: "string",
    valueHint: "PORT|off",
    read: webPortOf,
    description: "Plain HTTP port, on loopback only (default: the --http port + 10)",
  },
  "proxy-url": {
    type: "string",
    valueHint: "URL",
    read: proxyUrlOf,
    description: "Public address of a reverse proxy for the dashboard (nl help dashboard)",
  },
  "https-cert": {
    reloads: "ownCertificate",
    type: "string",
    valueHint: "FILE",
    read: ownCertificateOf,
    companions: { "https-key": "/" },
    description: "Browser-trusted HTTPS certificate, with its chain (nl help rest-api)",
  },
  "https-key": {
    reloads: "ownCertificate",
    type: "string",
    valueHint: "FILE",
    read: ownCertificateOf,
    companions: { "https-cert": "/" },
    description: "Private key for --https-cert; renewed files are reloaded within a minute",
  },
  driver: {
    type: "string",
    valueHint: "NAME",
    read: driverOf,
    description: `Task driver: ${DRIVERS.join(", ")}`,
    fallback: ({ drivers }) => drivers.choice,
  },
  image: {
    type: "string",
    valueHint: "IMAGE",
    read: imageOf,
    description: `Image for Docker jobs that do not specify one (default ${DEFAULT_IMAGE})`,
    fallback: ({ drivers }) => drivers.defaultImage,
  },
  slots: {
    reloads: "slots",
    type: "string",
    valueHint: "N",
    read: slotsOf,
    fallback: ({ slots }) => `${slots}`,
    description: "Maximum concurrent tasks (default 2 per core)",
  },
  "min-free": {
    reloads: "minFreeBytes",
    type: "string",
    valueHint: "SIZE",
    read: minFreeOf,
    description: "Minimum free disk space for accepting new jobs (default 512Mi)",
    fallback: ({ minFreeBytes }) => sizeOf(minFreeBytes),
  },
  "drain-on-exit": {
    reloads: "drainOnExitMillis",
    type: "string",
    valueHint: "TIME",
    read: drainOnExitOf,
    description: "On SIGTERM, drain for at most this time (default: no drain, tasks keep running)",
  },
  "keep-jobs": {
    reloads: "keepJobsMillis",
    type: "string",
    valueHint: "TIME",
    read: keepJobsOf,
    description: "Retention of finished jobs and their output (default 7d); set on all nodes",
    fallback: ({ keepJobsMillis }) => `${keepJobsMillis / 3_600_000}h`,
  },
  "copy-limit": {
    reloads: "copyLimitBytes",
    type: "string",
    valueHint: "SIZE",
    read: copyLimitOf,
    description:
      "Largest output or artifacts that get a second copy (default 64Mi); set on all servers",
    fallback: ({ copyLimitBytes }) => `${copyLimitBytes / 1024 ** 2}Mi`,
  },
  "store-limit": {
    reloads: "storeLimitBytes",
    type: "string",
    valueHint: "SIZE",
    read: storeLimitOf,
    description: "Disk space for job data; above it the oldest is trimmed (default 20Gi)",
    fallback: ({ storeLimitBytes }) => `${storeLimitBytes / 1024 ** 2}Mi`,
  },
  store: {
    type: "string",
    valueHint: "URL|off",
    read: objectStoreFlags,
    description: "Object storage for job data and backups, s3://bucket/prefix; set on all servers",
  },
  ...rows(STORE_ARGS, objectStoreFlags, { companions: { store: "off" } }),
  label: {
    reloads: "labels",
    type: "string",
    valueHint: "KEY=VALUE",
    read: labelFlags,
    description: "Node label that jobs can select (nl run --require); may be repeated",
  },
  placement: {
    reloads: "placement",
    type: "string",
    valueHint: "POLICY",
    read: placementOf,
    description: `Default placement policy: ${PLACEMENTS.join(", ")}; set on all nodes`,
    fallback: ({ placement }) => placement,
  },
  "call-rate": {
    reloads: "callsPerSecond",
    type: "string",
    valueHint: "N",
    read: callRateOf,
    description: "Maximum API calls per second for each user on this node (default 100000)",
    fallback: ({ callsPerSecond }) => `${callsPerSecond}`,
  },
  "no-campaign": {
    type: "boolean",
    read: asGiven,
    description:
      "Do not start elections, except for a leadership transfer or to help another node win",
  },
  "hold-level": {
    type: "string",
    valueHint: "N",
    read: holdLevelOf,
    description: "Hold the cluster at this feature level (nl help upgrades)",
  },
  record: {
    type: "string",
    valueHint: "FILE",
    read: asGiven,
    description: "Record every input of the Raft core, for replay",
  },
  "record-bytes": {
    type: "string",
    valueHint: "SIZE",
    read: recordOf,
    companions: { record: "/" },
    description: "Maximum size of the recording; the newest data is kept (default 256Mi)",
  },
  ...rows(PERMISSION_ARGS, permissionFlags),
  ...rows(ACCOUNT_ARGS, accountFlags),
  ...rows(NOTIFICATION_ARGS, notificationFlags, { reloads: "notifications" }),
  ...rows(SNAPSHOT_ARGS, (given) => snapshotSettings(given, NO_SNAPSHOTS)),
  ...rows(ISSUER_ARGS, issuerFlags, {
    companions: { "oidc-issuer": "https://-", "oidc-audience": "-" },
    reloads: "issuers",
  }),
  [ISSUER_LIST]: {
    reloads: "issuers",
    type: "string",
    valueHint: "JSON",
    read: issuerFlags,
    description: "List of further OIDC issuers (nl help single-sign-on)",
  },
  ...rows(COMPAT_ARGS, compatFlags, { companions: { compat: "nomad-lite" } }),
  "log-level": {
    reloads: "logLevel",
    type: "string",
    valueHint: "LEVEL",
    read: logLevelOf,
    fallback: () => "info",
    description: "Log level: debug, info, warn or error",
  },
};

const NO_SNAPSHOTS = { entries: null, logBytes: null, keepEntries: 0 };

/** Settings that may be given more than once. */
export const SETTINGS_REPEAT = [
  "label",
  "backup-recipient",
  ...PERMISSION_REPEAT,
  ...ACCOUNT_REPEAT,
  ...NOTIFICATION_REPEAT,
  ...ISSUER_REPEAT,
];

/** The settings as flag definitions. */
export const SETTING_ARGS: ArgsDef = Object.fromEntries(
  Object.entries(SETTINGS).map(([name, { type, valueHint, description }]) => [
    name,
    { type, description, ...(valueHint === undefined ? {} : { valueHint }) } as ArgDef,
  ]),
);

/** `min-free` → `NL_MIN_FREE`. */
export const variableOf = (name: string): string => `NL_${name.toUpperCase().replaceAll("-", "_")}`;

type Arg = Pick<Setting, "type" | "valueHint" | "description">;

/** Rows for a group of settings that share one reader. */
function rows(
  args: Readonly<Record<string, Arg>>,
  read: Setting["read"],
  more: Pick<Setting, "companions" | "reloads"> = {},
): Readonly<Record<string, Setting>> {
  const row = (arg: Arg): Setting => ({ ...arg, read, ...more });
  return Object.fromEntries(Object.entries(args).map(([name, arg]) => [name, row(arg)]));
}
