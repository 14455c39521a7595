/** What a user wants run. One shape for YAML, JSON, flags, wire and state. */
export type JobSpec = {
  /** A label, not unique. */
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
  /** Between TERM and KILL. */
  readonly killGraceMillis: number;
  readonly retries: RetryPolicy;
  readonly onLost: OnLost;
  /** Never starts a second time, whatever happened to the first attempt. */
  readonly once: boolean;
  /** 0–100, higher first. */
  readonly priority: number;
  readonly labels: Readonly<Record<string, string>>;
  /** Bytes kept of each of stdout and stderr: this many first and this many last. */
  readonly outputKeepBytes: number;

  /** Replaces the image's ENTRYPOINT; empty = the image's own, one empty word = none. */
  readonly entrypoint: readonly string[];
  /** Empty = the image's WORKDIR, or /tmp. */
  readonly workdir: string;
  /** `UID`, `UID:GID` or a name of the image; empty = the image's USER, or nobody. */
  readonly user: string;
  readonly network: Network;
  /** Room in /tmp, reserved on top of `memoryBytes`; 0 = the default room, within it. */
  readonly tmpBytes: number;
  readonly pull: PullPolicy;
  /** What the task reads from its standard input, in base64. */
  readonly stdin: string;
  /** The submitter's own standard input is streamed to the task, which starts only once. */
  readonly interactive: boolean;
  /** Its output waits for the `nl run` that submitted it, instead of losing what that has not read. */
  readonly held: boolean;
  /** Written before the task starts. */
  readonly files: readonly SpecFile[];
  /** The directory that was uploaded for it, by its hash; empty = none. */
  readonly upload: string;
  readonly volumes: readonly Volume[];
  readonly secrets: readonly SpecSecret[];
  /** Globs of files that are kept when the task has ended. */
  readonly artifacts: readonly string[];
  /** Devices of the node, such as /dev/fuse. */
  readonly devices: readonly string[];
  /** A number, or `all`; empty = none. */
  readonly gpus: string;
  /** A file with a JSON value that it leaves for the jobs after it; empty = none. */
  readonly result: string;
  /** Who is told of its end. */
  readonly notify: readonly Notify[];
  /** Labels that its node must have: `KEY=VALUE`, or `KEY` with whatever value; `node` is its name. */
  readonly require: readonly string[];
  /** Labels that its node has if there is one with room. */
  readonly prefer: readonly string[];
  /** Which of the nodes with room it gets; empty = as the cluster is set. */
  readonly placement: Placement | "";
  /** What must have ended before it may start. */
  readonly after: readonly Dependency[];
  /** Many of one; null = a single job. */
  readonly array: ArraySpec | null;
  /** Of the jobs that have the same key one runs at a time; null = it has none. */
  readonly concurrency: Concurrency | null;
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

export const WHENS = ["success", "failure", "any"] as const;
export type When = (typeof WHENS)[number];

/** `to` is a URL, or `command`: the node's own. */
export type Notify = {
  readonly to: string;
  readonly when: When;
  /** The name of the secret that signs what is sent; empty = it is not signed. */
  readonly secret: string;
};

/** `job` is an id; in a flow that has not been submitted, the name of another job there. */
export type Dependency = { readonly job: string; readonly when: When };

/** Each element is a job like others, with its index in `NL_ARRAY_INDEX`. */
export type ArraySpec = {
  readonly count: number;
  /** Elements that may be under way at a time; 0 = as many as there is room for. */
  readonly maxParallel: number;
  /** One for each index, in `NL_ARRAY_ITEM`; empty = none. */
  readonly items: readonly string[];
  /** Only these indexes; empty = all. */
  readonly only: readonly number[];
};

/** What becomes of a job that finds its key taken: it waits, takes its place, or is refused. */
export const OVERLAPS = ["queue", "replace", "refuse"] as const;
export type Overlap = (typeof OVERLAPS)[number];

export type Concurrency = { readonly key: string; readonly overlap: Overlap };

/** `bridge`: out of the machine, but not into its loopback; `host`: the machine's own network. */
export const NETWORKS = ["none", "bridge", "host"] as const;
export type Network = (typeof NETWORKS)[number];

export const PULLS = ["missing", "always", "never"] as const;
export type PullPolicy = (typeof PULLS)[number];

export type SpecFile = {
  readonly path: string;
  /** In base64: a spec is JSON in many places. */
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

/** `process` is the sandbox of a machine, whichever it has. */
export const DRIVERS = ["auto", "docker", "process", "plain"] as const;
export type DriverChoice = (typeof DRIVERS)[number];

export const ON_LOST = ["rerun", "fail", "wait"] as const;
export type OnLost = (typeof ON_LOST)[number];

export type Resources = {
  /** Thousandths of a core, reserved and limited. */
  readonly cpuMillis: number;
  /** Reserved and limited. */
  readonly memoryBytes: number;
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

/** The names of all that it may use. */
export const secretsOf = ({ secrets, notify }: Pick<JobSpec, "secrets" | "notify">) => [
  ...secrets.map(({ name }) => name),
  ...notify.flatMap(({ secret }) => (secret === "" ? [] : secret)),
];

/** An entry of the log holds several of them. */
export const COMMAND_BYTES_MAX = 64 * 1024;
export const SPEC_BYTES_MAX = 128 * 1024;
/** Of `stdin` and `files` together. */
export const SPEC_FILES_BYTES_MAX = 64 * 1024;
export const SECRET_BYTES_MAX = 64 * 1024;
export const ARRAY_COUNT_MAX = 100_000;
export const DEPENDENCIES_MAX = 256;
