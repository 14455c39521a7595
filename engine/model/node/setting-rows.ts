import { defaultSizeLimit } from "../blobs/store-limits.ts";
import { PLACEMENTS } from "../job-spec.ts";
import { NO_NOTIFICATIONS } from "../notifications/notification-settings.ts";
import { DRIVER_SETTING_ROWS } from "./driver-setting-rows.ts";
import { ISSUER_SETTING_ROWS } from "./issuer-setting-rows.ts";
import { LOG_LEVELS, type NodeConfig, PROFILES, ROLE_SETS } from "./node-config.ts";
import { NO_PERMISSIONS } from "./permissions.ts";
import type { SettingRow } from "./setting-row.ts";
import { ROLES } from "./user-role.ts";

export type SettingField = keyof typeof SETTING_ROWS;

export const MAIL_COMPANIONS = {
  "notify-smtp": "smtp://localhost",
  "notify-from": "nl@localhost",
  "notify-domain": ["localhost"],
};

/** The fields of `NodeConfig` that an operator can set, in the order of the manual. */
export const SETTING_ROWS = {
  directory: {
    flag: "dir",
    valueHint: "DIR",
    description: "Data directory of the node",
    helpGroup: "common",
    helpOrder: 1,
    type: { kind: "text" },
    default: null,
  },
  profile: {
    flag: "profile",
    valueHint: "NAME",
    description: `Security profile: ${PROFILES.join(", ")} (nl help config)`,
    helpGroup: "raft",
    helpOrder: 4,
    type: { kind: "choice", values: PROFILES },
    default: ({ profile }) => profile,
  },
  roles: {
    flag: "roles",
    valueHint: "LIST",
    description: "Node roles: server,worker (default), server, or worker (no vote, no Raft log)",
    helpGroup: "common",
    type: { kind: "choice", values: ROLE_SETS, hint: "server, or server,worker, or worker" },
    default: "server,worker",
  },
  bindHost: {
    flag: "bind",
    valueHint: "HOST",
    description: "Address to bind to, such as 0.0.0.0, when --listen is a NAT address",
    helpGroup: "network",
    helpOrder: 1,
    default: null,
  },
  webPort: {
    flag: "web",
    valueHint: "PORT|off",
    description: "Plain HTTP port, on loopback only (default: the --http port + 10)",
    helpGroup: "network",
    helpOrder: 3,
    default: "beside",
  },
  proxyUrl: {
    flag: "proxy-url",
    valueHint: "URL",
    description: "Public address of a reverse proxy for the dashboard (nl help dashboard)",
    helpGroup: "network",
    default: null,
  },
  ownCertificate: {
    flags: {
      "https-cert": {
        valueHint: "FILE",
        description: "Browser-trusted HTTPS certificate, with its chain (nl help dashboard)",
        helpOrder: 4,
      },
      "https-key": {
        valueHint: "FILE",
        description: "Private key for --https-cert; renewed files are reloaded within a minute",
        helpOrder: 5,
      },
    },
    helpGroup: "network",
    companions: { "https-cert": "/", "https-key": "/" },
    default: null,
    reloads: true,
  },
  ...DRIVER_SETTING_ROWS,
  slots: {
    flag: "slots",
    valueHint: "N",
    description: "Maximum concurrent tasks (default 2 per core)",
    helpGroup: "common",
    type: { kind: "integer", min: 1, max: 10_000 },
    default: ({ cores }) => 2 * cores,
    reloads: true,
  },
  minFreeBytes: {
    flag: "min-free",
    valueHint: "SIZE",
    description: "Minimum free disk space for accepting new jobs (default 512Mi)",
    helpGroup: "data",
    helpOrder: 2,
    default: ({ profile }) => (profile === "development" ? 512 : 2_048) * 2 ** 20,
    reloads: true,
    format: ({ minFreeBytes }) => `${minFreeBytes / 2 ** 20}Mi`,
  },
  drainOnExitMillis: {
    flag: "drain-on-exit",
    valueHint: "TIME",
    description: "On SIGTERM, drain for at most this time (default: no drain, tasks keep running)",
    helpGroup: "temporary",
    default: null,
    reloads: true,
  },
  idleExitMillis: {
    flag: "idle-exit",
    valueHint: "TIME",
    description: "Leave the cluster and exit after this time without a job (temporary workers)",
    helpGroup: "temporary",
    default: null,
  },
  lifetimeMillis: {
    flag: "lifetime",
    valueHint: "TIME",
    description: "Leave the cluster and exit after this time (temporary workers)",
    helpGroup: "temporary",
    default: null,
  },
  keepJobsMillis: {
    flag: "keep-jobs",
    valueHint: "TIME",
    description: "Retention of finished jobs and their output (default 7d); set on all nodes",
    helpGroup: "data",
    helpOrder: 1,
    type: { kind: "duration" },
    default: 7 * 24 * 3_600_000,
    reloads: true,
  },
  copyLimitBytes: {
    flag: "copy-limit",
    valueHint: "SIZE",
    description:
      "Largest output or artifacts that get a second copy (default: all that fit); set on all servers",
    helpGroup: "data",
    helpOrder: 3,
    type: { kind: "size" },
    default: null,
    reloads: true,
  },
  storeLimitBytes: {
    flag: "store-limit",
    valueHint: "SIZE",
    description: "Disk space for job data (default: half of the available space)",
    helpGroup: "data",
    type: { kind: "size" },
    default: null,
    reloads: true,
  },
  uploadLimitBytes: {
    flag: "upload-limit",
    valueHint: "SIZE",
    description: "Largest upload (default: 10Gi, or half of a set store-limit, at least 1Gi)",
    helpGroup: "data",
    helpOrder: 4,
    type: { kind: "size" },
    default: null,
    reloads: true,
    format: ({ storeLimitBytes }) => `${Math.floor(defaultSizeLimit(storeLimitBytes) / 2 ** 20)}Mi`,
  },
  artifactLimitBytes: {
    flag: "artifact-limit",
    valueHint: "SIZE",
    description:
      "Total size of the artifacts of a job (default: 10Gi, or half of a set store-limit, at least 1Gi)",
    helpGroup: "data",
    helpOrder: 5,
    type: { kind: "size" },
    default: null,
    reloads: true,
    format: ({ storeLimitBytes }) => `${Math.floor(defaultSizeLimit(storeLimitBytes) / 2 ** 20)}Mi`,
  },
  objectStore: {
    flags: {
      store: {
        valueHint: "URL|off",
        description:
          "Object storage for job data and backups, s3://bucket/prefix; set on all servers",
        helpOrder: 6,
      },
      "store-endpoint": {
        valueHint: "URL",
        description: "URL of the S3-compatible service (default: AWS_ENDPOINT_URL, or Amazon S3)",
      },
      "store-region": {
        valueHint: "NAME",
        description: "Region of the bucket (default: AWS_REGION)",
      },
      "store-credentials": {
        valueHint: "FILE",
        description: "AWS credentials file (default: AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY)",
      },
      "backup-recipient": {
        valueHint: "KEY",
        description:
          "Save backups to object storage, encrypted to this age public key; may be repeated",
        helpGroup: "backups",
        repeats: true,
      },
      "backup-every": {
        valueHint: "TIME",
        description: "Interval between backups to object storage (default 1h)",
        helpGroup: "backups",
      },
      "backup-keep": {
        valueHint: "N",
        description: "Number of backups to keep in object storage (default 24)",
        helpGroup: "backups",
      },
    },
    helpGroup: "data",
    companions: { store: "off" },
    default: null,
  },
  labels: {
    flag: "label",
    valueHint: "KEY=VALUE",
    description: "Node label that jobs can select (nl run --require); may be repeated",
    helpGroup: "common",
    repeats: true,
    default: {},
    reloads: true,
  },
  placement: {
    flag: "placement",
    valueHint: "POLICY",
    description: `Default placement policy: ${PLACEMENTS.join(", ")}; set on all nodes`,
    helpGroup: "jobs",
    type: { kind: "choice", values: PLACEMENTS },
    default: "least-loaded",
    reloads: true,
  },
  callsPerSecond: {
    flag: "call-rate",
    valueHint: "N",
    description: "Maximum API calls per second for each user on this node (default 100000)",
    helpGroup: "network",
    type: { kind: "integer", min: 1, max: 1_000_000 },
    // More than a node can serve. Until it is lowered, it limits only callers that are denied.
    default: 100_000,
    reloads: true,
  },
  campaigns: {
    flag: "no-campaign",
    description:
      "Do not start elections, except for a leadership transfer or to help another node win",
    helpGroup: "raft",
    helpOrder: 2,
    default: true,
  },
  holdLevel: {
    flag: "hold-level",
    valueHint: "N",
    description: "Hold the cluster at this feature level (nl help upgrades)",
    helpGroup: "raft",
    helpOrder: 3,
    // A level above all known ones is accepted and has no effect.
    type: { kind: "integer", min: 1, max: 1_000 },
    default: null,
  },
  record: {
    flags: {
      record: { valueHint: "FILE", description: "Record every input of the Raft core, for replay" },
      "record-bytes": {
        valueHint: "SIZE",
        description: "Maximum size of the recording; the newest data is kept (default 256Mi)",
      },
    },
    helpGroup: "raft",
    companions: { record: "/" },
    default: null,
  },
  permissions: {
    flags: {
      allow: {
        valueHint: "LIST",
        description:
          "Privileges that jobs may use: root-user, uid=ID, gid=ID, host-network, device=/dev/NAME, gpus, plain, none",
        helpOrder: 6,
        repeats: true,
      },
      gpu: {
        valueHint: "ID",
        description:
          "Index or UUID of a GPU that jobs may use; may be repeated (default: all, with --allow gpus)",
        helpOrder: 13,
        repeats: true,
      },
      volume: {
        valueHint: "NAME=DIR",
        description:
          "Named directory that jobs may mount, or one for each user with DIR:per-user; may be repeated",
        helpOrder: 11,
        repeats: true,
      },
      folder: {
        valueHint: "DIR[:ro]",
        description: "Directory that jobs may mount; may be repeated",
        helpOrder: 9,
        repeats: true,
      },
      "sandbox-etc": {
        valueHint: "PATH",
        description: "File or directory in /etc to add to every process sandbox; may be repeated",
        helpOrder: 12,
        repeats: true,
      },
      owner: {
        valueHint: "USER",
        description:
          "Owner of this machine; with the admin role, their jobs may mount any directory as nl's user",
        helpOrder: 7,
      },
      account: {
        valueHint: "USER=ACCOUNT",
        description: "Unix account that runs this user's --here jobs; may be repeated",
        helpOrder: 8,
        repeats: true,
      },
      shared: {
        valueHint: "DIR",
        description: "Shared storage, for --here jobs from other machines; may be repeated",
        helpOrder: 10,
        repeats: true,
      },
    },
    helpGroup: "jobs",
    default: NO_PERMISSIONS,
  },
  notifications: {
    flags: {
      "notify-host": {
        valueHint: "HOST[:PORT]",
        description: "Host that jobs may send webhooks to, such as *.example.com; may be repeated",
        repeats: true,
      },
      "notify-command": {
        valueHint: "LINE",
        description:
          'Command to run for "notify: command"; it reads the notification on standard input',
      },
      "notify-ca": {
        valueHint: "FILE",
        description: "Private CA for webhooks and email (default: NODE_EXTRA_CA_CERTS)",
      },
      "notify-smtp": {
        valueHint: "URL",
        description:
          "Mail server, as smtp://HOST[:PORT][?tls=off] or smtps://HOST[:PORT] (nl help email)",
        companions: MAIL_COMPANIONS,
      },
      "notify-smtp-user": {
        valueHint: "NAME",
        description: "User name for the mail server",
        companions: { ...MAIL_COMPANIONS, "notify-smtp-password-file": "/" },
      },
      "notify-smtp-password-file": {
        valueHint: "FILE",
        description: "File with the password of --notify-smtp-user",
        companions: { ...MAIL_COMPANIONS, "notify-smtp-user": "nl" },
      },
      "notify-smtp-helo": {
        valueHint: "NAME",
        description: "Host name to greet the mail server with",
        companions: MAIL_COMPANIONS,
      },
      "notify-from": {
        valueHint: "ADDRESS",
        description: "Sender address of email notifications",
        companions: MAIL_COMPANIONS,
      },
      "notify-domain": {
        valueHint: "DOMAIN",
        description: "Domain that jobs may send email to, such as example.com; may be repeated",
        repeats: true,
        companions: MAIL_COMPANIONS,
      },
      "dashboard-url": {
        valueHint: "URL",
        description: "Address of the dashboard for links in notifications; by default the leader's",
        helpGroup: "network",
        helpOrder: 6,
      },
    },
    helpGroup: "receivers",
    default: NO_NOTIFICATIONS,
    reloads: true,
  },
  snapshots: {
    flags: {
      "snapshot-entries": {
        valueHint: "N",
        description: "Take a snapshot after this many log entries (default 100000)",
        helpOrder: 6,
      },
      "snapshot-bytes": {
        valueHint: "SIZE",
        description:
          "Take a snapshot after this much log data (default 64Mi). With the defaults, the size of " +
          "the last snapshot and the time of a restart also count",
        helpOrder: 7,
      },
      "snapshot-keep": {
        valueHint: "N",
        description: "Log entries to keep before a snapshot, up to 128Mi (default 10000)",
        helpOrder: 8,
      },
    },
    helpGroup: "raft",
    default: { entries: null, logBytes: null, keepEntries: 10_000 },
  },
  ...ISSUER_SETTING_ROWS,
  compat: {
    flags: {
      compat: {
        valueHint: "LIST",
        description:
          "Compatibility APIs to serve, comma-separated: nomad-lite, conductor (nl help NAME)",
      },
      "compat-port": {
        valueHint: "PORT",
        description: "Port for the compatibility APIs without TLS, on loopback only",
      },
      "compat-role": {
        valueHint: "ROLE",
        description: `Role of clients on --compat-port: ${ROLES.join(", ")} (default submitter)`,
      },
    },
    helpGroup: "compat",
    companions: { compat: "nomad-lite" },
    default: null,
  },
  logLevel: {
    flag: "log-level",
    valueHint: "LEVEL",
    description: "Log level: debug, info, warn or error",
    helpGroup: "raft",
    helpOrder: 9,
    type: { kind: "choice", values: LOG_LEVELS, noun: "log level" },
    default: "info",
    reloads: true,
  },
} as const satisfies { readonly [F in keyof NodeConfig]?: SettingRow<NodeConfig[F]> };
