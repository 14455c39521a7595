// biome-ignore-all lint/style/noExcessiveLinesPerFile: a table is easier to read in one file.

import {
  DRIVERS,
  type JobSpec,
  NETWORKS,
  ON_LOST,
  PLACEMENTS,
  PULLS,
  RESULT_FORMATS,
} from "../job-spec.ts";
import { DESCRIPTION_FORMAT } from "./description-format.ts";
import type { FieldTable } from "./field.ts";

const SECOND = 1_000;
const MINUTE = 60 * SECOND;
const HOUR = 60 * MINUTE;
const DAY = 24 * HOUR;
const KIB = 1_024;
const MIB = KIB ** 2;
const GIB = KIB ** 3;
const TIB = KIB ** 4;

const NODE_LABELS = {
  type: "list",
  default: [],
  maxItems: 64,
  acceptsMapping: true,
} as const;

/**
 * Every field of a job, in the order in which the manual and `definition` list them. Defaults, feature
 * levels, the job file schema, range checks, flags, the manual, JSON records, OpenAPI and the conversion
 * to and from protobuf all follow from this table. Rules that involve several fields or need code are in
 * `engine/documents/jobs/spec-rules.ts`.
 */
export const JOB_FIELDS = {
  name: {
    type: "text",
    name: "name",
    description: "Job name; does not have to be unique",
    flag: { name: "name", value: "NAME" },
  },
  command: { type: "custom", name: "command", description: "Program and arguments, as a list" },
  image: {
    type: "text",
    name: "image",
    description:
      "Container image; without one, the node's default image or a process sandbox is used",
    flag: {
      name: "image",
      value: "IMAGE",
      description: "Container image (default: the node's default image)",
    },
  },
  driver: {
    type: "choice",
    name: "driver",
    choices: DRIVERS,
    default: "auto",
    description: "`auto`, `docker`, `process` (sandbox without Docker) or `plain` (no sandbox)",
    flag: { name: "driver", description: "Task driver" },
  },
  env: {
    type: "mapping",
    name: "env",
    description: "Environment variables; names that start with NL_ are reserved",
    customFlags: [
      {
        name: "env",
        alias: "e",
        description: "Set an environment variable; KEY alone copies your value",
      },
      {
        name: "env-file",
        value: "FILE",
        description: "Read environment variables from a file of KEY=VALUE lines",
      },
    ],
  },
  resources: {
    type: "group",
    name: "resources",
    description: "Resources that are reserved for the job and enforced as limits",
    isFlatOnWire: true,
    fields: {
      cpuMillis: {
        type: "cpu",
        name: "cpu",
        default: 500,
        min: 1,
        max: 1_024_000,
        // A huge number of cores is usually millicores without the unit.
        hint: (millis) =>
          `cpu: ${millis > 1_024_000 && millis % 1_000 === 0 ? millis / 1_000 : 500}m`,
        description: "CPU cores; the smallest enforced limit is 10m",
        flag: { name: "cpu", description: "CPU cores to reserve, also the limit" },
      },
      memoryBytes: {
        type: "size",
        name: "memory",
        default: 256 * MIB,
        min: 6 * MIB,
        max: 16 * TIB,
        // A tiny number of bytes is usually mebibytes without the unit.
        hint: (bytes) => `memory: ${bytes >= 6 && bytes < MIB ? bytes : 256}Mi`,
        description: "Memory to reserve, also the limit",
        flag: { name: "memory", alias: "m" },
      },
      memoryMaxBytes: {
        type: "size",
        name: "memory_max",
        default: 0,
        min: 6 * MIB,
        max: 16 * TIB,
        level: 6,
        hint: (bytes) => `memory_max: ${bytes >= 6 && bytes < MIB ? bytes : 4096}Mi`,
        description:
          "After an out-of-memory kill, run again with twice the memory, up to this size",
        flag: { name: "memory-max" },
      },
      pids: {
        type: "number",
        name: "pids",
        default: 128,
        min: 1,
        max: 32_768,
        description: "Maximum number of processes",
        flag: { name: "pids" },
      },
    },
  },
  timeoutMillis: {
    type: "duration",
    name: "timeout",
    default: HOUR,
    min: 100,
    max: 30 * DAY,
    description: "Maximum run time of each attempt",
    flag: { name: "timeout" },
  },
  startTimeoutMillis: {
    type: "duration",
    name: "start_timeout",
    default: 10 * MINUTE,
    min: 100,
    max: DAY,
    description: "Maximum time to start an attempt, including the image pull",
  },
  pendingTimeoutMillis: {
    type: "duration",
    name: "pending_timeout",
    default: 0,
    min: SECOND,
    max: 30 * DAY,
    level: 5,
    description: "Maximum time to wait for a node before the job fails",
    flag: { name: "pending-timeout", description: "Fail the job if it waits this long for a node" },
  },
  killGraceMillis: {
    type: "duration",
    name: "kill_grace",
    default: 10 * SECOND,
    min: 0,
    max: 10 * MINUTE,
    description:
      "Time between SIGTERM and SIGKILL; shorter if the node shuts down or loses contact with the cluster",
    flag: { name: "grace", description: "Grace period between SIGTERM and SIGKILL" },
  },
  retries: {
    type: "group",
    name: "retries",
    description: "Retry policy; a number sets `count`",
    shorthand: "count",
    fields: {
      count: {
        type: "number",
        name: "count",
        default: 0,
        min: 0,
        max: 1_000,
        description: "Number of retries if the program fails",
        flag: { name: "retries" },
      },
      backoffMillis: {
        type: "duration",
        name: "backoff",
        default: 5 * SECOND,
        min: 0,
        max: DAY,
        description: "Delay before the first retry, doubled after each failure",
      },
      maxBackoffMillis: {
        type: "duration",
        name: "max_backoff",
        default: 5 * MINUTE,
        defaultAtLeast: "backoffMillis",
        min: 0,
        max: DAY,
        description: "Maximum delay; if not set, at least `backoff`",
      },
      onExit: {
        type: "exit-codes",
        name: "on_exit",
        default: [],
        description: "Retry only after these exit codes",
      },
      notOnExit: {
        type: "exit-codes",
        name: "not_on_exit",
        default: [],
        description: "Never retry after these exit codes",
      },
    },
  },
  onLost: {
    type: "choice",
    name: "on_lost",
    choices: ON_LOST,
    default: "rerun",
    description: "What to do if the job's node is lost: `rerun`, `fail`, or `wait` for the node",
    flag: { name: "on-lost", value: "WHAT", description: "Action if the job's node is lost" },
  },
  lostAfterMillis: {
    type: "duration",
    name: "lost_after",
    default: 0,
    min: 30 * SECOND,
    max: DAY,
    rejectsZero: true,
    level: 7,
    description: "How long the task keeps running without contact with a leader; 15s if not set",
    flag: { name: "lost-after", description: "Keep running this long without a leader" },
  },
  once: {
    type: "boolean",
    name: "once",
    default: false,
    description: "Run at most once; never start a second attempt",
    flag: { name: "once" },
  },
  priority: {
    type: "number",
    name: "priority",
    default: 50,
    min: 0,
    max: 100,
    description: "0 to 100; higher priorities start first",
    flag: { name: "priority", value: "0-100", description: "Priority; higher starts first" },
  },
  labels: {
    type: "mapping",
    name: "labels",
    description: "Key-value pairs for selecting and grouping jobs",
    flag: { name: "label", alias: "l", description: "Set a label" },
  },
  outputKeepBytes: {
    type: "size",
    name: "output_keep",
    default: 32 * MIB,
    min: KIB,
    max: GIB,
    hint: () => "output_keep: 1Mi",
    description: "Bytes to keep from the start and from the end of each output stream",
    flag: { name: "output-keep" },
  },
  entrypoint: {
    type: "list",
    name: "entrypoint",
    default: [],
    level: 2,
    description: 'Overrides the entrypoint of the image; `[""]` clears it',
    customFlags: [
      {
        name: "entrypoint",
        value: "PROGRAM",
        description: 'Override the image\'s entrypoint; "" for none',
      },
    ],
  },
  workdir: {
    type: "text",
    name: "workdir",
    default: "",
    level: 2,
    description: "Working directory; defaults to the image's, or /tmp",
    flag: { name: "workdir", alias: "w", value: "DIR" },
  },
  user: {
    type: "text",
    name: "user",
    default: "",
    level: 2,
    description:
      "`UID`, `UID:GID` or a user name in the image; defaults to the image's user, or nobody",
    flag: {
      name: "user",
      alias: "u",
      value: "UID[:GID]",
      description: "User to run as (default: the image's user, or nobody)",
    },
  },
  network: {
    type: "choice",
    name: "network",
    choices: NETWORKS,
    default: "none",
    level: 2,
    description: "`none`, `bridge` (outbound, without access to the node itself) or `host`",
    flag: { name: "network", description: "Network mode" },
  },
  tmpBytes: {
    type: "size",
    name: "tmp",
    default: 0,
    min: MIB,
    max: TIB,
    hint: () => "tmp: 1Gi",
    level: 2,
    description:
      "Size of /tmp, in addition to `memory`; without it, /tmp is on disk or has 64Mi (nl help sandbox)",
    flag: { name: "tmp", description: "Size of /tmp, in addition to --memory" },
  },
  shmBytes: {
    type: "size",
    name: "shm",
    default: 0,
    min: MIB,
    max: TIB,
    hint: () => "shm: 1Gi",
    level: 6,
    description:
      "Size of /dev/shm, in addition to `memory`; without it, /dev/shm has 64Mi that count toward `memory`",
    flag: { name: "shm", description: "Size of /dev/shm, in addition to --memory" },
  },
  pull: {
    type: "choice",
    name: "pull",
    choices: PULLS,
    default: "missing",
    level: 2,
    description: "When to pull the image: `missing`, `always` or `never`",
    flag: { name: "pull", value: "WHEN", description: "When to pull the image" },
  },
  stdin: {
    type: "custom",
    name: "stdin",
    default: "",
    level: 2,
    description: "Text to pass on standard input",
    customFlags: [
      {
        name: "stdin",
        value: "FILE",
        description: "File to use as standard input; stored with the job",
      },
    ],
  },
  interactive: {
    type: "boolean",
    default: false,
    level: 2,
    description: "Standard input is streamed from the submitter",
  },
  held: {
    type: "boolean",
    default: false,
    level: 2,
    description: "Output is held until the submitter has read it",
  },
  files: {
    type: "custom",
    name: "files",
    default: [],
    level: 2,
    description:
      "Small files, as path and text; `{base64: …, executable: true}` for binaries and programs",
    customFlags: [
      {
        name: "copy",
        value: "FILE:PATH",
        repeats: true,
        description: "Copy a small local file to PATH in the job",
      },
    ],
  },
  upload: {
    type: "text",
    name: "upload",
    default: "",
    level: 2,
    format: {
      pattern: /^[0-9a-f]{64}$/,
      message: "must be the hash of an uploaded directory",
      hint: "send a tar archive to /v1/uploads/HASH (nl help rest-api)",
    },
    description:
      "Directory to upload as /work, relative to the job file; in the REST API, its hash",
    customFlags: [
      {
        name: "upload",
        value: "DIR",
        description: "Directory, .tar or .tar.gz to upload as /work; respects .gitignore",
      },
    ],
  },
  volumes: {
    type: "custom",
    name: "volumes",
    default: [],
    level: 2,
    description: "Directories or named volumes of the node to mount, as `SOURCE:DIR[:ro]`",
    customFlags: [
      {
        name: "volume",
        alias: "v",
        value: "SOURCE:DIR[:ro]",
        repeats: true,
        description: "Mount a directory or volume of the node",
      },
    ],
  },
  secrets: {
    type: "custom",
    name: "secrets",
    default: [],
    level: 2,
    description:
      "`NAME` for a file in /run/secrets, or `NAME:VARIABLE` for an environment variable",
    customFlags: [
      {
        name: "secret",
        value: "NAME[:VARIABLE]",
        repeats: true,
        description: "Provide a secret as a file in /run/secrets or as a variable",
      },
    ],
  },
  artifacts: {
    type: "list",
    name: "artifacts",
    default: [],
    maxItems: 64,
    level: 2,
    description: "Glob patterns of files to keep when the job finishes",
    flag: { name: "artifact", value: "GLOB", description: "Files to keep after the job finishes" },
  },
  resumes: {
    type: "custom",
    name: "resumes",
    default: undefined,
    level: 12,
    description:
      "With `here`: `true` passes on the artifacts that failed attempts and runs have left, and `false` leaves them out (`nl help inputs`)",
  },
  result: {
    type: "custom",
    name: "result",
    default: "",
    level: 3,
    description:
      "Value of up to 64 KiB for dependent jobs: a JSON file, or `{from: stdout, format}` (`nl help flows`)",
  },
  resultFormat: {
    type: "choice",
    choices: RESULT_FORMATS,
    default: "json",
    level: 7,
    description: "How standard output is read if `result` is /dev/stdout",
  },
  devices: {
    type: "list",
    name: "devices",
    default: [],
    maxItems: 64,
    level: 2,
    description: "Devices of the node to expose, such as /dev/fuse",
    flag: {
      name: "device",
      value: "PATH",
      description: "Give the job access to a device of the node",
    },
  },
  gpus: {
    type: "text",
    name: "gpus",
    default: "",
    level: 2,
    format: {
      pattern: /^(?:all|[1-9]\d?)$/,
      message: "must be a number or all",
      hint: "gpus: all",
    },
    description: "Number of GPUs to reserve, or `all`",
    flag: { name: "gpus", value: "N|all" },
  },
  reserve: {
    type: "list",
    name: "reserve",
    default: [],
    maxItems: 8,
    acceptsMapping: true,
    hasAmounts: true,
    level: 6,
    description:
      "Named resources that each attempt holds, such as `{licence: 1}` (`nl help resources`)",
    flag: { name: "reserve", value: "NAME[=N]", description: "Reserve units of a named resource" },
  },
  require: {
    ...NODE_LABELS,
    name: "require",
    level: 3,
    description:
      "Labels that the node must have, such as `{gpu: a100}`; `node` matches the node's name",
    flag: {
      name: "require",
      value: "KEY=VALUE",
      description: "Run only on nodes with this label, or on node=NAME",
    },
  },
  prefer: {
    ...NODE_LABELS,
    name: "prefer",
    level: 3,
    description: "Labels of nodes to use first if they have free capacity",
    flag: {
      name: "prefer",
      value: "KEY=VALUE",
      description: "Prefer nodes with this label if they have capacity",
    },
  },
  placement: {
    type: "choice",
    name: "placement",
    choices: ["", ...PLACEMENTS],
    default: "",
    level: 3,
    description:
      "`least-loaded`, `round-robin`, `random`, `capacity-aware`, `binpack` or `spread`; defaults to the cluster's policy",
    flag: { name: "placement", value: "POLICY", description: "Placement policy" },
  },
  here: {
    type: "text",
    name: "here",
    default: "",
    level: 5,
    description:
      "Run in this directory as your Unix account, without a sandbox; relative to the job file (`nl help sandbox`)",
    customFlags: [
      {
        name: "here",
        isSwitch: true,
        description: "Run in the current directory as your Unix account, without a sandbox",
      },
    ],
  },
  machine: {
    type: "text",
    name: "machine",
    default: "",
    level: 5,
    format: {
      pattern: /^[!-~]{1,255}$/,
      message: "must be a host name, or a list of them with at most 255 characters in all",
      hint: "machine: build-1",
    },
    acceptsList: true,
    description:
      "Host name of the machine that has the `here` directory, or several for failover; the CLI sets its own",
  },
  umask: {
    type: "text",
    name: "umask",
    default: "",
    level: 6,
    format: {
      pattern: /^0?[0-7]{3}$/,
      message: "must be three octal digits",
      hint: 'umask: "077"',
    },
    description: 'Umask of a job with `here`, such as `"077"`; the CLI sets its own, otherwise 022',
  },
  unsafePlaceholders: {
    type: "boolean",
    name: "unsafe_placeholders",
    default: false,
    level: 7,
    description: "Allow placeholders where an item or a parameter would run as code",
    flag: { name: "unsafe-placeholders" },
  },
  givenLimits: {
    type: "list",
    default: [],
    maxItems: 4,
    level: 5,
    format: {
      pattern: /^(?:cpuMillis|memoryBytes|pids|timeoutMillis)$/,
      message: "must name limits",
      hint: "cpuMillis, memoryBytes, pids or timeoutMillis",
    },
    description: "Limits of a job with `here` that are enforced even at their default values",
  },
  explicit: {
    type: "list",
    default: [],
    maxItems: 4,
    // A version that ignores this field has no job defaults either.
    level: 1,
    format: {
      pattern: /^(?:image|driver|memory|timeout)$/,
      message: "must name job defaults",
      hint: "image, driver, memory or timeout",
    },
    description: "Fields of a submission that the cluster's job defaults must not replace",
  },
  isOnLostExplicit: {
    type: "boolean",
    default: false,
    // A version that ignores this field has no default for `on_lost` either.
    level: 1,
    description: "The cluster's job defaults must not replace the submission's `on_lost`",
  },
  submittedMemoryBytes: {
    type: "size",
    default: 0,
    min: 6 * MIB,
    max: 16 * TIB,
    level: 6,
    description: "The memory that a job was submitted with, once `memory_max` has raised it",
  },
  notify: {
    type: "custom",
    name: "notify",
    default: [],
    level: 3,
    description:
      "Where to report failures: a webhook URL, `secret:NAME`, `mailto:ADDRESS`, `command`, `none`, or `{to, when, format, output, stderr, secret}` (`nl help notifications`)",
    customFlags: [
      {
        name: "notify",
        value: "URL",
        repeats: true,
        description: "Report a failure to a webhook, secret:NAME, mailto:ADDRESS, command or none",
      },
      {
        name: "notify-when",
        value: "OUTCOME",
        description: "What --notify reports when the job ends: failure (default), success or any",
      },
    ],
  },
  after: {
    type: "custom",
    name: "after",
    default: [],
    level: 3,
    description: "Jobs that must finish first: `[ID]` or `{job: ID, when}`; in a flow, job names",
    customFlags: [
      {
        name: "after",
        value: "ID[:any]",
        repeats: true,
        description: "Start after this job succeeds, fails (:failure) or finishes (:any)",
      },
    ],
  },
  array: {
    type: "custom",
    name: "array",
    default: null,
    level: 3,
    description:
      "Run as an array: a number, or `count`, `items`, `items_file`, `items_from`, `items_hash` or `all_nodes`, with `max_parallel`, `max_failures`, `placeholders`, `columns`, `batch` and `only`",
    customFlags: [
      {
        name: "array",
        value: "N",
        description: "Run an array of N elements, or one for each index in a list such as 1-9,20",
      },
      {
        name: "max-parallel",
        alias: "j",
        value: "N",
        description: "Maximum array elements running at once",
      },
      {
        name: "max-failures",
        value: "N",
        description: "Start no more array elements after N have failed",
      },
      {
        name: "all-nodes",
        isSwitch: true,
        description: "Run once on every node that matches; with -j 1, on one after the other",
      },
    ],
  },
  concurrency: {
    type: "custom",
    name: "concurrency",
    default: null,
    level: 3,
    description:
      "Key that only one running job can hold; `overlap` is `queue`, `replace` or `refuse`",
    customFlags: [
      {
        name: "concurrency",
        value: "KEY",
        description: "Concurrency key; only one job with the same key runs at a time",
      },
    ],
  },
  description: {
    type: "text",
    name: "description",
    default: "",
    level: 7,
    format: DESCRIPTION_FORMAT,
    description: "What the job does, for `nl flow show`",
  },
  approve: {
    type: "text",
    name: "approve",
    default: "",
    level: 7,
    format: { ...DESCRIPTION_FORMAT, hint: "approve: Deploy to production?" },
    description: "Question that a user must answer with `nl approve` before the job starts",
  },
  allowFailure: {
    type: "boolean",
    name: "allow_failure",
    default: false,
    level: 5,
    description: "A failure neither fails the flow nor enters the dead-letter queue",
  },
  carry: {
    type: "boolean",
    name: "carry",
    default: false,
    level: 10,
    description:
      "Pass the `result` of a successful run to the schedule's next run (`nl help incremental`)",
  },
  emptyOnExit: {
    type: "number",
    name: "empty_on_exit",
    default: 0,
    min: 1,
    max: 255,
    rejectsZero: true,
    level: 10,
    description: "Exit code that means nothing to do: the step is skipped, and its run is empty",
  },
  isFinally: {
    type: "boolean",
    default: false,
    level: 5,
    description: "The job is one of the `finally` steps of its flow",
  },
  flowTimeoutMillis: {
    type: "duration",
    default: 0,
    min: 100,
    max: 30 * DAY,
    level: 5,
    description: "Maximum time from the submission of the job's flow until its `finally` steps",
  },
} as const satisfies FieldTable<JobSpec>;
