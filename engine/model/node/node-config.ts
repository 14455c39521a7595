import { err, ok, type Result } from "../../lib/result.ts";
import { DEFAULT_IMAGE, type Placement } from "../job-spec.ts";
import { NO_NOTIFICATIONS, type NotificationSettings } from "../notification-settings.ts";
import { NO_PERMISSIONS, type Permissions } from "../permissions.ts";
import type { PlainAccess } from "./plain-access.ts";

/** What one node is set to. Times in milliseconds, counts in ticks where the name says so. */
export type NodeConfig = {
  readonly profile: Profile;
  readonly grpcPort: number;
  readonly httpPort: number;
  /** Where it listens, if that is not where others reach it: behind NAT. */
  readonly bindHost: string | null;
  /** Plain HTTP on loopback: ten above the HTTPS port, or the next one free; a port; or not at all. */
  readonly webPort: number | "beside" | "off";
  /** Files of a certificate that browsers of other machines know; null: they see the cluster's. */
  readonly ownCertificate: { readonly certificate: string; readonly key: string } | null;
  /** Whose tokens say who a user is, beside the cluster's own; null: nobody's. */
  readonly issuer: IssuerSettings | null;
  readonly tickMillis: number;
  /** An election starts after a random number of ticks in [min, max]. */
  readonly electionTicksMin: number;
  readonly electionTicksMax: number;
  readonly heartbeatTicks: number;
  /** False: leads only when leadership is handed to it. */
  readonly campaigns: boolean;
  /** The node says that it supports no higher feature level, so the cluster's stays; null: its own. */
  readonly holdLevel: number | null;
  readonly workerHeartbeatMillis: number;
  /** Silence after which a node gets no new work, and after which it is lost. */
  readonly suspectMillis: number;
  readonly lostMillis: number;
  /** Without an answered heartbeat: TERM, then KILL, counted from when it was sent. */
  readonly leaseMillis: number;
  readonly leaseKillMillis: number;
  /** With less room on its disk, a node takes no new jobs and keeps no new output. */
  readonly minFreeBytes: number;
  /** Tasks at a time on this node. */
  readonly slots: number;
  /** Told to end, the node drains first, for at most so long; null: its tasks go on. */
  readonly drainOnExitMillis: number | null;
  /** While this node leads: how long finished jobs are kept, as long as there is room. */
  readonly keepJobsMillis: number;
  /** While this node leads: which of the nodes with room a job gets, unless it says so itself. */
  readonly placement: Placement;
  /** Labels of this node, by which jobs ask for it. */
  readonly labels: Readonly<Record<string, string>>;
  /** Of one user at this node, for a while twice as many; the jobs of one submission are one call. */
  readonly callsPerSecond: number;
  readonly drivers: DriverPolicy;
  /** What jobs may have of this machine. */
  readonly permissions: Permissions;
  /** While this node leads: whom it tells of the ends of jobs. */
  readonly notifications: NotificationSettings;
  readonly snapshots: SnapshotSettings;
  /** Where every input of the Raft core is recorded, for `bun run replay`; null = nowhere. */
  readonly record: { readonly path: string; readonly maxBytes: number } | null;
  /** gRPC addresses to look for members at who are not where this node knew them. */
  readonly membersAt: readonly string[];
  /** Whether the clients of nomad-lite are served as well; null = not. */
  readonly compat: CompatSettings | null;
};

export type IssuerSettings = {
  /** As its tokens name it; its keys are found below (OpenID Connect Discovery 1.0 §4). */
  readonly url: string;
  /** What its tokens must be made for: others are not for this cluster. */
  readonly audience: string;
  /** The claim that names the user. */
  readonly userClaim: string;
  /**
   * Claims that every token must have, each with one of its values. If there are none, only users
   * with a record are admitted.
   */
  readonly required: Readonly<Record<string, readonly string[]>>;
};

export const COMPAT_CLIENTS = ["nomad-lite", "conductor"] as const;

export type CompatSettings = {
  readonly clients: readonly (typeof COMPAT_CLIENTS)[number][];
  /**
   * Who shows no certificate or token is let in on this machine: by gRPC without TLS on this port,
   * and by their REST. Null: nobody is.
   */
  readonly plainPort: number | null;
  /** What they may do. */
  readonly role: "admin" | "operator" | "submitter" | "viewer";
};

/** Production refuses what is unsafe, staging warns of it. */
export const PROFILES = ["development", "staging", "production"] as const;
export type Profile = (typeof PROFILES)[number];

/** When this node makes a snapshot of its state, and how much of its log stays behind it. */
type SnapshotSettings = {
  /**
   * Log entries, and bytes of log, since the last one: whichever comes first. Null: 100,000 and
   * 64 MiB, but as much log as the last one is long.
   */
  readonly entries: number | null;
  readonly logBytes: number | null;
  /**
   * Entries kept before it, as long as they are no more than about 128 MiB: a member that missed
   * fewer needs no snapshot.
   */
  readonly keepEntries: number;
};

type DriverPolicy = {
  readonly choice: "auto" | "docker" | "process" | "plain";
  /** Whose jobs may use `plain`, which has no sandbox: by name, or when `auto` finds nothing else. */
  readonly plainFor: PlainAccess;
  /** Of jobs that name none. */
  readonly defaultImage: string;
};

/** One setting that cannot be as it is; the sentence names the rule with its numbers. */
export type NodeConfigError = {
  readonly field: keyof NodeConfig;
  /** The flag of `nl agent` that sets it; empty: none does. */
  readonly setting: string;
  readonly message: string;
};

const SLOTS_PER_CORE = 2;

export function defaultNodeConfig(machine: {
  readonly cores: number;
  readonly profile: Profile;
}): NodeConfig {
  return {
    profile: machine.profile,
    grpcPort: 7171,
    httpPort: 7181,
    bindHost: null,
    webPort: "beside",
    ownCertificate: null,
    issuer: null,
    tickMillis: 100,
    electionTicksMin: 10,
    electionTicksMax: 20,
    // A round every 300 ms: an idle leader and its task host stay below 1.5 % of a core, and an
    // election still needs three lost rounds. News travel at once, not with heartbeats.
    heartbeatTicks: 3,
    campaigns: true,
    holdLevel: null,
    workerHeartbeatMillis: 2_000,
    suspectMillis: 10_000,
    lostMillis: 30_000,
    leaseMillis: 15_000,
    leaseKillMillis: 25_000,
    minFreeBytes: (machine.profile === "development" ? 512 : 2_048) * 1024 * 1024,
    slots: SLOTS_PER_CORE * machine.cores,
    drainOnExitMillis: null,
    keepJobsMillis: 7 * 24 * 3_600_000,
    placement: "least-loaded",
    labels: {},
    // More than a node can answer: it stops who asks for what they may not, until it is set lower.
    callsPerSecond: 100_000,
    snapshots: { entries: null, logBytes: null, keepEntries: 10_000 },
    drivers: {
      choice: "auto",
      plainFor: "nobody",
      defaultImage: DEFAULT_IMAGE,
    },
    permissions: NO_PERMISSIONS,
    notifications: NO_NOTIFICATIONS,
    record: null,
    membersAt: [],
    compat: null,
  };
}

/** Says everything that is wrong at once: a node that starts has no unsafe setting. */
export function validateNodeConfig(
  config: NodeConfig,
): Result<NodeConfig, readonly NodeConfigError[]> {
  const unsafe = config.profile === "production" ? unsafeSettings(config) : [];
  const errors = [...broken(RULES, config), ...unsafe];
  return errors.length === 0 ? ok(config) : err(errors);
}

/** What is fine on one's own machine only. */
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

/** More often than that a node would do little else. */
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
      "the owner's jobs can mount any directory: allow specific ones with directory or volume " +
      "instead",
  },
  {
    field: "issuer",
    setting: "oidc-issuer",
    holds: ({ issuer }) => issuer === null || issuer.url.startsWith("https:"),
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
