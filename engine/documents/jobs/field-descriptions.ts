import type { JobSpecDocument } from "./job-spec-schema.ts";

/** Job field descriptions for the manual and OpenAPI. A schema field without one does not compile. */
export const FIELD_DESCRIPTIONS: Readonly<Record<keyof JobSpecDocument, string>> = {
  name: "Display name; does not have to be unique",
  command: "Program and arguments, as a list",
  run: "Shell script to run instead of `command`",
  image: "Container image; without one, the node's default image or a process sandbox is used",
  driver: "`auto`, `docker`, `process` (sandbox without Docker) or `plain` (no sandbox)",
  env: "Environment variables; names that start with NL_ are reserved",
  resources:
    "`cpu` (default 0.5), `memory` (default 256Mi) and `pids` (default 128), reserved and enforced as limits; the smallest CPU limit is 10m",
  timeout: "Maximum run time of each attempt (default 1h)",
  start_timeout: "Maximum time to start an attempt, including the image pull (default 10m)",
  kill_grace:
    "Time between SIGTERM and SIGKILL; shorter if the node shuts down or loses contact with the cluster (default 10s)",
  retries:
    "A number, or `count` (default 0), `backoff` (default 5s, doubled after each failure), `max_backoff` (default 5m, or `backoff` if that is longer), `on_exit` and `not_on_exit`",
  on_lost: "What to do if the job's node is lost: `rerun`, `fail`, or `wait` for the node",
  once: "Start the job at most once",
  priority: "0 to 100; higher priorities start first (default 50)",
  labels: "Key-value pairs for selecting and grouping jobs",
  output_keep: "Bytes to keep from the start and from the end of each output stream (default 32Mi)",
  entrypoint: 'Overrides the entrypoint of the image; `[""]` clears it',
  workdir: "Working directory; defaults to the image's, or /tmp",
  user: "`UID`, `UID:GID` or a user name in the image; defaults to the image's user, or nobody",
  network: "`none`, `bridge` (outbound, without access to the node itself) or `host`",
  tmp: "Size of /tmp, in addition to `memory`; without it, /tmp has 64Mi that count toward `memory`",
  pull: "When to pull the image: `missing`, `always` or `never`",
  stdin: "Text to pass on standard input",
  files: "Small files, as path and text; `{base64: …, executable: true}` for binaries and programs",
  upload: "Directory to upload as /work, relative to the job file; in the REST API, its hash",
  volumes: "Directories or named volumes of the node to mount, as `SOURCE:DIR[:ro]`",
  secrets: "`NAME` for a file in /run/secrets, or `NAME:VARIABLE` for an environment variable",
  artifacts: "Glob patterns of files to keep when the job finishes",
  devices: "Devices of the node to expose, such as /dev/fuse",
  gpus: "Number of GPUs, or `all`",
  result: "File with a JSON value of up to 64 KiB to pass to dependent jobs (`nl help flows`)",
  notify:
    "Where to report failures: a webhook URL, `command`, or `{to, when, secret}` (`nl help notifications`)",
  require: "Labels that the node must have, such as `{gpu: a100}`; `node` matches the node's name",
  prefer: "Labels of nodes to use first if they have free capacity",
  placement:
    "`least-loaded`, `round-robin`, `random`, `capacity-aware`, `binpack` or `spread`; defaults to the cluster's policy",
  after: "Jobs that must finish first: `[ID]` or `{job: ID, when}`; in a flow, job names",
  array: "Run as an array: a number, or `count` or `items`, with `max_parallel` and `only`",
  concurrency:
    "Key that only one running job can hold; `overlap` is `queue`, `replace` or `refuse`",
};
