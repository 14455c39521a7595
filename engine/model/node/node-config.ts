import { err, ok, type Result } from "../../lib/result.ts";
import type { Placement } from "../job-spec.ts";
import type { NotificationSettings } from "../notifications/notification-settings.ts";
import type { GivenSettings } from "../wire/backup-manifest.ts";
import type { IssuerSettings } from "./issuer-settings.ts";
import type { ObjectStoreSettings } from "./object-store-settings.ts";
import type { Permissions } from "./permissions.ts";
import type { PlainAccess } from "./plain-access.ts";
import type { Role } from "./user-role.ts";

/** The configuration of one node. Times are in milliseconds, or in ticks if the name says so. */
export type NodeConfig = {
  /** The data directory, as given. */
  readonly directory: string | null;
  readonly profile: Profile;
  readonly roles: (typeof ROLE_SETS)[number];
  readonly logLevel: (typeof LOG_LEVELS)[number];
  readonly grpcPort: number;
  readonly httpPort: number;
  /** The host to listen on, if it differs from the advertised one, as behind NAT. */
  readonly bindHost: string | null;
  /** Plain HTTP on loopback: automatic (HTTPS port + 10, or the next free one), a port, or off. */
  readonly webPort: number | "beside" | "off";
  /**
   * The files of a certificate that browsers trust. If null, they get the cluster's certificate.
   */
  readonly ownCertificate: { readonly certificate: string; readonly key: string } | null;
  /** The public address of a reverse proxy, without a trailing slash, or null. */
  readonly proxyUrl: string | null;
  /** External OpenID Connect issuers whose tokens are also accepted. */
  readonly issuers: readonly IssuerSettings[];
  readonly tickMillis: number;
  /** An election starts after a random number of ticks in [min, max]. */
  readonly electionTicksMin: number;
  readonly electionTicksMax: number;
  readonly heartbeatTicks: number;
  /** If false, the node leads only when leadership is transferred to it. */
  readonly campaigns: boolean;
  /** Caps the feature level that the node reports, and so the cluster's. Null for no cap. */
  readonly holdLevel: number | null;
  readonly workerHeartbeatMillis: number;
  /** Time without a heartbeat after which a node gets no new jobs, and after which it is lost. */
  readonly suspectMillis: number;
  readonly lostMillis: number;
  /** Time from sending the last acknowledged heartbeat until TERM, and until KILL. */
  readonly leaseMillis: number;
  readonly leaseKillMillis: number;
  /** With less free disk space, a node accepts no new jobs. */
  readonly minFreeBytes: number;
  /** The maximum number of concurrent tasks on this node. */
  readonly slots: number;
  /** On shutdown, the node drains for at most this long. If null, its tasks keep running. */
  readonly drainOnExitMillis: number | null;
  /** A temporary worker leaves the cluster after this time without a job. */
  readonly idleExitMillis: number | null;
  /** A temporary worker leaves the cluster this long after its agent has started. */
  readonly lifetimeMillis: number | null;
  /** `on` lets `auto` choose `plain`, for the users who may use it, if no other driver works. */
  readonly plainFallback: "on" | "off";
  /** `off` gives every element of an array a new container. */
  readonly containerReuse: "on" | "off";
  readonly sandboxReuse: SandboxReuse;
  /** Used while leading: the retention time of finished jobs, unless a limit is reached first. */
  readonly keepJobsMillis: number;
  /** Larger output and artifacts get no second copy; null = no limit. The leader's value counts. */
  readonly copyLimitBytes: number | null;
  /** Of one upload, and of the artifacts of one attempt; null = `defaultSizeLimit`. */
  readonly uploadLimitBytes: number | null;
  readonly artifactLimitBytes: number | null;
  /** Above it, job data on this node is trimmed; null = it follows the disk (`nextStoreLimit`). */
  readonly storeLimitBytes: number | null;
  /** Used on servers. `off` also gives up the data that object storage has; null does not. */
  readonly objectStore: ObjectStoreSettings | "off" | null;
  /** Used while leading: the default strategy for choosing among nodes with capacity. */
  readonly placement: Placement;
  /** The node's labels, which jobs can require or prefer. */
  readonly labels: Readonly<Record<string, string>>;
  /**
   * The rate limit per user on this node, with bursts of twice that. A batch counts as one call.
   */
  readonly callsPerSecond: number;
  readonly drivers: DriverPolicy;
  /** What jobs may access on this machine. */
  readonly permissions: Permissions;
  /** Used while leading: where notifications about finished jobs may be sent. */
  readonly notifications: NotificationSettings;
  readonly snapshots: SnapshotSettings;
  /** The file that records every input of the Raft core for `bun run replay`, or null. */
  readonly record: { readonly path: string; readonly maxBytes: number } | null;
  /** gRPC addresses to try for members that are no longer at their known address. */
  readonly membersAt: readonly string[];
  /** Settings for serving nomad-lite clients, or null if that is off. */
  readonly compat: CompatSettings | null;
  /** The settings as the operator wrote them, without defaults. */
  readonly given: GivenSettings;
  /** The settings that are on the command line. */
  readonly flagNames?: readonly string[];
};

export const ROLE_SETS = ["server", "server,worker", "worker"] as const;
export const LOG_LEVELS = ["debug", "info", "warn", "error"] as const;
export const COMPAT_CLIENTS = ["nomad-lite", "conductor"] as const;

export type CompatSettings = {
  readonly clients: readonly (typeof COMPAT_CLIENTS)[number][];
  /**
   * Admits local callers without a certificate or token, by plaintext gRPC on this port and by the
   * compatible REST API. Null to disable that.
   */
  readonly plainPort: number | null;
  /** The role of such callers. */
  readonly role: Role;
};

/** The production profile rejects unsafe settings, and staging warns about them. */
export const PROFILES = ["development", "staging", "production"] as const;
export type Profile = (typeof PROFILES)[number];

/** When this node takes a snapshot of its state, and how much log it retains before it. */
type SnapshotSettings = {
  /**
   * Entries or log bytes since the last snapshot, whichever is reached first. Null means 100,000
   * entries and 64 MiB, but at least as much log as the size of the last snapshot.
   */
  readonly entries: number | null;
  readonly logBytes: number | null;
  /**
   * Entries retained before the snapshot, up to about 128 MiB. A member that has missed fewer
   * needs no snapshot.
   */
  readonly keepEntries: number;
};

type DriverPolicy = {
  readonly choice: "auto" | "docker" | "process" | "plain";
  /** Whose jobs may run without a sandbox: as plain processes, or confined by Landlock. */
  readonly plainFor: PlainAccess;
  /** The image for jobs that do not specify one. */
  readonly defaultImage: string;
};

/** One invalid setting. The message states the rule with the actual values. */
export type NodeConfigError = {
  readonly field: keyof NodeConfig;
  /** The flag of `nl agent` that sets it, or empty if there is none. */
  readonly setting: string;
  readonly message: string;
};

/** Returns all errors at once. A node starts only if there are none. */
export function validateNodeConfig(
  config: NodeConfig,
): Result<NodeConfig, readonly NodeConfigError[]> {
  const unsafe = config.profile === "production" ? unsafeSettings(config) : [];
  const errors = [...broken(RULES, config), ...unsafe];
  return errors.length === 0 ? ok(config) : err(errors);
}

/** The settings that are safe only on a personal machine. */
export const unsafeSettings = (config: NodeConfig): readonly NodeConfigError[] =>
  broken(SAFETY, config);

const broken = (rules: readonly Rule[], config: NodeConfig): readonly NodeConfigError[] =>
  rules
    .filter(({ holds }) => !holds(config))
    .map(({ field, setting = "", message }) => ({ field, setting, message: message(config) }));

type Rule = {
  readonly field: keyof NodeConfig;
  readonly setting?: string;
  readonly holds: (config: NodeConfig) => boolean;
  readonly message: (config: NodeConfig) => string;
};

const isPort = (port: number): boolean => Number.isInteger(port) && port >= 1 && port <= 65_535;
const isPositive = (value: number): boolean => Number.isSafeInteger(value) && value > 0;

/** With more frequent snapshots, a node would do little else. */
const SNAPSHOT_ENTRIES_MIN = 100;
const SNAPSHOT_LOG_BYTES_MIN = 64 * 1024;

/** Margin between the end of a lost node's tasks and the start of their next attempts. */
const FENCING_MARGIN = 1.2;

const RULES: readonly Rule[] = [
  {
    field: "grpcPort",
    holds: ({ grpcPort }) => isPort(grpcPort),
    message: ({ grpcPort }) => `grpcPort ${grpcPort} must be a port from 1 to 65535`,
  },
  {
    field: "httpPort",
    holds: ({ httpPort, grpcPort }) => isPort(httpPort) && httpPort !== grpcPort,
    message: ({ httpPort }) =>
      `httpPort ${httpPort} must be a port from 1 to 65535 other than grpcPort`,
  },
  {
    field: "tickMillis",
    holds: ({ tickMillis }) => isPositive(tickMillis),
    message: ({ tickMillis }) => `tickMillis ${tickMillis} must be a positive integer`,
  },
  {
    field: "electionTicksMin",
    holds: ({ electionTicksMin, heartbeatTicks }) =>
      isPositive(heartbeatTicks) && electionTicksMin >= 3 * heartbeatTicks,
    message: ({ electionTicksMin, heartbeatTicks }) =>
      `electionTicksMin ${electionTicksMin} must be at least 3 × heartbeatTicks ${heartbeatTicks}`,
  },
  {
    field: "electionTicksMax",
    holds: ({ electionTicksMax, electionTicksMin }) => electionTicksMax > electionTicksMin,
    message: ({ electionTicksMax, electionTicksMin }) =>
      `electionTicksMax ${electionTicksMax} must exceed electionTicksMin ${electionTicksMin}`,
  },
  {
    field: "suspectMillis",
    holds: ({ suspectMillis, workerHeartbeatMillis }) =>
      isPositive(workerHeartbeatMillis) && suspectMillis >= 2 * workerHeartbeatMillis,
    message: ({ suspectMillis, workerHeartbeatMillis }) =>
      `suspectMillis ${suspectMillis} must be at least 2 × workerHeartbeatMillis ${workerHeartbeatMillis}`,
  },
  {
    field: "leaseKillMillis",
    holds: ({ leaseMillis, leaseKillMillis, workerHeartbeatMillis }) =>
      leaseMillis > 2 * workerHeartbeatMillis && leaseKillMillis > leaseMillis,
    message: ({ leaseMillis, leaseKillMillis, workerHeartbeatMillis }) =>
      `leaseKillMillis ${leaseKillMillis} must exceed leaseMillis ${leaseMillis}, which must ` +
      `exceed 2 × workerHeartbeatMillis ${workerHeartbeatMillis}`,
  },
  {
    field: "lostMillis",
    holds: ({ lostMillis, leaseKillMillis, suspectMillis }) =>
      lostMillis >= FENCING_MARGIN * leaseKillMillis && lostMillis > suspectMillis,
    message: ({ lostMillis, leaseKillMillis }) =>
      `lostMillis ${lostMillis} must be at least ${FENCING_MARGIN} × leaseKillMillis ` +
      `${leaseKillMillis}: a lost node's tasks must be killed before they run again elsewhere`,
  },
  {
    field: "minFreeBytes",
    holds: ({ minFreeBytes }) => Number.isSafeInteger(minFreeBytes) && minFreeBytes >= 0,
    message: ({ minFreeBytes }) => `minFreeBytes ${minFreeBytes} must be a non-negative integer`,
  },
  {
    field: "slots",
    holds: ({ slots }) => isPositive(slots),
    message: ({ slots }) => `slots ${slots} must be a positive integer`,
  },
  {
    field: "snapshots",
    holds: ({ snapshots: { entries, logBytes, keepEntries } }) =>
      (entries ?? SNAPSHOT_ENTRIES_MIN) >= SNAPSHOT_ENTRIES_MIN &&
      (logBytes ?? SNAPSHOT_LOG_BYTES_MIN) >= SNAPSHOT_LOG_BYTES_MIN &&
      Number.isSafeInteger(keepEntries) &&
      keepEntries >= 0,
    message: ({ snapshots: { entries, logBytes, keepEntries } }) =>
      `snapshots.entries ${entries} must be null or at least ${SNAPSHOT_ENTRIES_MIN}, ` +
      `snapshots.logBytes ${logBytes} null or at least ${SNAPSHOT_LOG_BYTES_MIN}, ` +
      `snapshots.keepEntries ${keepEntries} not negative`,
  },
];

const SAFETY: readonly Rule[] = [
  {
    field: "drivers",
    setting: "driver",
    holds: ({ drivers }) => drivers.choice !== "plain",
    message: () => "the plain driver has no sandbox: set driver to docker, process or auto",
  },
  {
    field: "permissions",
    setting: "allow",
    holds: ({ permissions }) => !permissions.plain,
    message: () => "plain lets jobs run without a sandbox: remove it",
  },
  {
    field: "permissions",
    setting: "allow",
    holds: ({ permissions }) => !permissions.plainAsRoot,
    message: () => "plain-as-root lets jobs run as root without a sandbox: remove it",
  },
  {
    field: "permissions",
    setting: "owner",
    holds: ({ permissions }) => permissions.owner === null,
    message: () =>
      "the owner's jobs can mount any directory: allow specific ones with folder or volume " +
      "instead",
  },
  {
    field: "permissions",
    setting: "account",
    // The rule above already reports the owner.
    holds: ({ permissions: { accounts, owner } }) =>
      accounts.every(({ needsAdmin, principal }) => !needsAdmin || principal === owner?.principal),
    message: () => "jobs that run as root or as nl's own account can read its keys: use another",
  },
  {
    field: "issuers",
    setting: "oidc-issuer",
    holds: ({ issuers }) => issuers.every(({ url }) => url.startsWith("https:")),
    message: () =>
      "an attacker on the network path to the issuer could impersonate any user: use an https URL",
  },
  {
    field: "compat",
    setting: "compat-port",
    holds: ({ compat }) => compat === null || compat.plainPort === null,
    message: () => "any user of this machine can connect without TLS: remove the port",
  },
];

/** Whether separate jobs share process sandboxes. With `auto`, they do if nl runs as root. */
export type SandboxReuse = "auto" | "on" | "off";
