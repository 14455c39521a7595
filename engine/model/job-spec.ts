import { urlSecretOf } from "./notifications/receiver.ts";

/** A job as the user specified it. Each field also has a row in `job-fields/job-fields.ts`. */
export type JobSpec = {
  /** Display name; not unique. */
  readonly name: string;
  /** The argv. A shell line arrives as `["sh", "-ec", line]`. Never empty. */
  readonly command: readonly string[];
  /** The image named by the user; empty = none named, so the driver ladder may choose. */
  readonly image: string;
  readonly driver: DriverChoice;
  readonly env: Readonly<Record<string, string>>;
  readonly resources: Resources;
  /** Per attempt, from task start, on a monotonic clock. */
  readonly timeoutMillis: number;
  /** Covers queueing on the node and image preparation, which `timeoutMillis` does not charge. */
  readonly startTimeoutMillis: number;
  /** How long the job may wait for a node, before each attempt; 0 = no limit. */
  readonly pendingTimeoutMillis: number;
  /** Between TERM and KILL. */
  readonly killGraceMillis: number;
  readonly retries: RetryPolicy;
  readonly onLost: OnLost;
  /** How long the task keeps running without contact with a leader; 0 = the node's lease. */
  readonly lostAfterMillis: number;
  /** The job never gets a second attempt, however the first one ended. */
  readonly once: boolean;
  /** 0–100, higher first. */
  readonly priority: number;
  readonly labels: Readonly<Record<string, string>>;
  /** Bytes kept from the start, and again from the end, of both stdout and stderr. */
  readonly outputKeepBytes: number;

  /** Replaces the image's ENTRYPOINT; empty = the image's own, one empty string = none. */
  readonly entrypoint: readonly string[];
  /** Empty = the image's WORKDIR, or /tmp. */
  readonly workdir: string;
  /** `UID`, `UID:GID` or a user name in the image; empty = the image's USER, or nobody. */
  readonly user: string;
  readonly network: Network;
  /** Size of /tmp, in addition to `memoryBytes`; 0 = the default size, counted within it. */
  readonly tmpBytes: number;
  /** Size of /dev/shm, in addition to `memoryBytes`; 0 = the default size, counted within it. */
  readonly shmBytes: number;
  readonly pull: PullPolicy;
  /** What the task reads from its standard input, in base64. */
  readonly stdin: string;
  /** The submitter's own standard input is streamed to the task, which starts only once. */
  readonly interactive: boolean;
  /** Output is held until the submitting `nl run` has read it, instead of being truncated. */
  readonly held: boolean;
  /** `nl run` has not passed on its pipe or file, so the task must not read an empty input instead. */
  readonly lacksInput: boolean;
  /** Written before the task starts. */
  readonly files: readonly SpecFile[];
  /** The hash of the uploaded directory; empty = none. */
  readonly upload: string;
  readonly volumes: readonly Volume[];
  readonly secrets: readonly SpecSecret[];
  /** Unless it is empty, the job keeps what it puts into `$NL_OUTPUTS`. */
  readonly outputs: "" | "required" | "optional";
  /** Globs of files to keep. `keepsFiles` and `keptPatterns` also cover `outputs`. */
  readonly artifacts: readonly string[];
  /** A job file writes it as `outputs: optional`, next to `artifacts`. */
  readonly mayLackArtifacts: boolean;
  /** Only in stored specs, where the rules of level 14 read it. Validation rejects it. */
  readonly resumes?: boolean | undefined;
  /** The submitter's environment, which `env` overrides (`jobs/caller-environment.ts`). */
  readonly callerEnv?: string | undefined;
  /** Devices of the node, such as /dev/fuse. */
  readonly devices: readonly string[];
  /** A number, or `all`; empty = none. */
  readonly gpus: string;
  /** Named resources that each attempt holds: `NAME=AMOUNT`, or `NAME` for one unit. */
  readonly reserve: readonly string[];
  /** A file with a JSON value that is passed to dependent jobs, or `STDOUT_RESULT`; empty = none. */
  readonly result: string;
  /** How a result is read from standard output. */
  readonly resultFormat: ResultFormat;
  /** For people; it does not affect what runs. */
  readonly description: string;
  /** Where to send notifications when the job finishes. */
  readonly notify: readonly Notify[];
  /** Required node labels: `KEY=VALUE`, or `KEY` for any value; `node` matches the node's name. */
  readonly require: readonly string[];
  /** Labels of nodes to use first if they have capacity. */
  readonly prefer: readonly string[];
  /** How to choose among nodes with capacity; empty = the cluster's policy. */
  readonly placement: Placement | "";
  /** The directory of a job that runs as its owner's Unix account; empty = an ordinary job. */
  readonly here: string;
  /** The host name of the machine that has `here`; empty = only nodes that share it. */
  readonly machine: string;
  /** With `here`, the umask in octal; empty = `DEFAULT_UMASK`. */
  readonly umask: string;
  /** With `here`: the job starts at once, and reserves no slot, CPU or memory. */
  readonly oversubscribe: boolean;
  /** With `here`, the addresses that get an attempt's output from the machine's sendmail. */
  readonly mailto: string;
  /** What happens to the other processes when the command exits by itself. */
  readonly killMode: KillMode;
  /** Items and parameter values may fill arguments that a program evaluates as code. */
  readonly unsafePlaceholders: boolean;
  /** With `here`, the limits that are enforced even at their default values. */
  readonly givenLimits: readonly string[];
  /** Fields that the cluster's job defaults must not replace. Empty once the job is admitted. */
  readonly explicit: readonly string[];
  /** A user or the job defaults chose `on_lost: rerun`. It is stored from `INTERRUPTION_LEVEL` on. */
  readonly isOnLostExplicit: boolean;
  /** The submitted `resources.memoryBytes` once the cluster has raised it; otherwise 0. */
  readonly submittedMemoryBytes: number;
  /** Jobs that must finish before this one starts. */
  readonly after: readonly Dependency[];
  /** Runs the job as an array; null = a single job. */
  readonly array: ArraySpec | null;
  /** An `all_nodes` array has an element for each node that can run it, and for no other. */
  readonly skipUnsuited: boolean;
  /** Only one job with the same key runs at a time; null = no key. */
  readonly concurrency: Concurrency | null;
  /** The question that a user must approve before the job starts; empty = none. */
  readonly approve: string;
  /** A failure neither fails the job's flow nor becomes a dead letter. */
  readonly allowFailure: boolean;
  /** Its result is passed to the next run of its schedule, if the whole run succeeds. */
  readonly carry: boolean;
  readonly multilineCursor: boolean;
  readonly mergesInputs: boolean;
  /** The exit code with which the job is skipped because it had nothing to do; 0 = none. */
  readonly emptyOnExit: number;
  /** A step under `finally`: it runs after all other steps of its flow, whatever their outcome. */
  readonly isFinally: boolean;
  /** The `timeout` of the job's flow; 0 = none. */
  readonly flowTimeoutMillis: number;
};

export const PLACEMENTS = [
  "least-loaded",
  "round-robin",
  "random",
  "capacity-aware",
  "binpack",
  "spread",
] as const;
export type Placement = (typeof PLACEMENTS)[number];

/**
 * What becomes of the processes that outlive the command. `control-group` stops them and fails the
 * job, `stop` only stops them, and `process` leaves them running.
 */
export const KILL_MODES = ["control-group", "process", "stop"] as const;
export type KillMode = (typeof KILL_MODES)[number];

export const WHENS = ["success", "failure", "any"] as const;
export type NotifyWhen = (typeof WHENS)[number];

/** `to` is a webhook URL, `secret:NAME`, `mailto:ADDRESS`, `command` or `none`. */
export type Notify = {
  readonly to: string;
  readonly when: NotifyWhen;
  /** The name of the secret that signs the notification; empty = unsigned. */
  readonly secret: string;
  /** One of `NOTIFICATION_FORMATS`; absent = chosen by the URL. */
  readonly format?: string | undefined;
  /** How many of the last lines of standard error the message includes; absent = none. */
  readonly stderr?: number | undefined;
  /** The same for standard output and standard error together. */
  readonly output?: number | undefined;
};

export const CONDITIONS = [...WHENS, "not_failed"] as const;
export type Condition = (typeof CONDITIONS)[number];

/** The value of `result` for a job whose standard output is its result. */
export const STDOUT_RESULT = "/dev/stdout";

export const RESULT_FORMATS = ["json", "text", "lines"] as const;
export type ResultFormat = (typeof RESULT_FORMATS)[number];

/** `job` is an id; in a flow that has not been submitted, the name of another job there. */
export type Dependency = { readonly job: string; readonly when: Condition };

/** Each element is an ordinary job, with its index in `NL_ARRAY_INDEX`. */
export type ArraySpec = {
  readonly count: number;
  /** Maximum elements running at once; 0 = no limit. */
  readonly maxParallel: number;
  /** One for each index, in `NL_ARRAY_ITEM`; empty = none. */
  readonly items: readonly string[];
  /** Only these indexes; empty = all. */
  readonly only: readonly number[];
  /** The job in `after` whose result lists the items. `count` is 0 until it has been read. */
  readonly itemsFrom?: string | undefined;
  /** No element starts after this many have failed; absent = no limit. */
  readonly maxFailures?: number | undefined;
  /** Instead of `items`: the hash of a blob that has `count` items, each followed by NUL. */
  readonly itemsHash?: string | undefined;
  /** `{}` and its variants in the command stand for the element's item. */
  readonly placeholders?: boolean | undefined;
  /** One element for each matching node. `count` is 0, and `items` empty, until it starts. */
  readonly allNodes?: boolean | undefined;
  /** Each item has this many values (`item-values.ts`), for `{1}`, `{2}` and so on. */
  readonly columns?: number | undefined;
  /** Instead of `columns`: each item has at most this many values. */
  readonly batch?: number | undefined;
};

/** What a job does if its key is held: wait, replace the holder, or be rejected. */
export const OVERLAPS = ["queue", "replace", "refuse"] as const;
export type ConcurrencyOverlap = (typeof OVERLAPS)[number];

export type Concurrency = { readonly key: string; readonly overlap: ConcurrencyOverlap };

/** `bridge`: outbound access, except to the node's loopback; `host`: the node's own network. */
export const NETWORKS = ["none", "bridge", "host"] as const;
export type Network = (typeof NETWORKS)[number];

export const PULLS = ["missing", "always", "never"] as const;
export type PullPolicy = (typeof PULLS)[number];

export type SpecFile = {
  readonly path: string;
  /** In base64, because specs are often serialized as JSON. */
  readonly content: string;
  readonly executable: boolean;
};

export type Volume = {
  /** A directory of the node, or the name of a volume that it declares. */
  readonly source: string;
  readonly target: string;
  readonly readOnly: boolean;
};

/** The value of a secret is given as a file, or as a variable when one is named. */
export type SpecSecret = { readonly name: string; readonly variable: string };

/** `process` selects whichever process sandbox the node has. */
export const DRIVERS = ["auto", "docker", "process", "plain"] as const;
export type DriverChoice = (typeof DRIVERS)[number];

export const ON_LOST = ["rerun", "fail", "wait"] as const;
export type OnLost = (typeof ON_LOST)[number];

export type Resources = {
  /** Thousandths of a core, reserved and limited. */
  readonly cpuMillis: number;
  /** Reserved and limited. */
  readonly memoryBytes: number;
  /** The most that `memoryBytes` grows to; 0 or absent = it does not grow. */
  readonly memoryMaxBytes?: number;
  readonly pids: number;
};

export type RetryPolicy = {
  /** Program failures only; node loss and agent faults have a budget of their own. */
  readonly count: number;
  readonly backoffMillis: number;
  readonly maxBackoffMillis: number;
  /** Retry only these exit codes; empty = any. */
  readonly onExit: readonly number[];
  readonly notOnExit: readonly number[];
};

/** Jobs that name no image run in this one, unless their node is set to another. */
export const DEFAULT_IMAGE = "alpine:latest";

/** The names of all secrets that the job uses. */
export const secretsOf = ({ secrets, notify }: Pick<JobSpec, "secrets" | "notify">) => [
  ...secrets.map(({ name }) => name),
  ...notify.flatMap(secretsOfTarget),
];

export const secretsOfTarget = ({ to, secret }: Pick<Notify, "to" | "secret">): string[] =>
  [urlSecretOf(to), secret].filter((name) => name !== "");

/** Small enough that a log entry holds several specs. */
export const COMMAND_BYTES_MAX = 64 * 1024;
export const SPEC_BYTES_MAX = 128 * 1024;
/** Of `stdin` and `files` together. */
export const SPEC_FILES_BYTES_MAX = 64 * 1024;
export const SECRET_BYTES_MAX = 64 * 1024;
export const ARRAY_COUNT_MAX = 100_000;
export const DEPENDENCIES_MAX = 256;
/** All jobs of a flow are submitted in one log entry. */
export const FLOW_JOBS_MAX = 256;
export const SCHEDULE_JOBS_MAX = 100;
/** A result up to this size is also passed in the environment. */
export const RESULT_VARIABLE_BYTES_MAX = 64 * 1024;
/** A result up to this size can be parsed at once without blocking a node for long. */
export const RESULT_PARSED_BYTES_MAX = 1024 * 1024;

/** For a job with `here`, it names the directory that has the files of the job's dependencies. */
export const INPUTS_VARIABLE = "NL_INPUTS";
