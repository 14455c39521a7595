import type { JobSpecDocument } from "./job-spec-schema.ts";

/** What each field of a job says, for people: a field of the schema without words does not compile. */
export const FIELD_WORDS: Readonly<Record<keyof JobSpecDocument, string>> = {
  name: "a label for lists; need not be unique",
  command: "the program and its arguments, as a list of words",
  run: "a line for a shell, instead of `command`",
  image: "the container image; without one the node's default, or a process sandbox",
  driver: "`auto`, `docker`, `process` (a sandbox without Docker) or `plain` (none)",
  env: "variables; those that begin with NL_ are nl's own",
  resources:
    "`cpu` (0.5), `memory` (256Mi) and `pids` (128): reserved, and not exceeded; the smallest CPU limit is 10m",
  timeout: "per attempt, from its start (1h)",
  start_timeout: "for what comes before, pulling the image among it (10m)",
  kill_grace: "between TERM and KILL (10s); shorter when its node shuts down or loses the cluster",
  retries:
    "`count` (0), `backoff` (5s, then twice as long each time), `max_backoff` (5m, or `backoff` if longer), `on_exit`, `not_on_exit`; or just a number",
  on_lost: "when its node is lost: `rerun`, `fail` or `wait` for the node",
  once: "never starts a second time",
  priority: "0 to 100, higher first (50)",
  labels: "names and values of your own",
  output_keep: "first and last bytes of each stream that are kept (32Mi)",
  entrypoint: 'replaces that of the image; `[""]` is none',
  workdir: "where it starts: the image's, or /tmp",
  user: "`UID`, `UID:GID` or a name of the image; without one the image's, or nobody",
  network: "`none`, `bridge` (out, not into this machine) or `host`",
  tmp: "room in /tmp, on top of the memory (64Mi within it)",
  pull: "the image: when it is `missing`, `always` or `never`",
  stdin: "text that it reads from its standard input",
  files: "path and text of small files; `{base64: …, executable: true}` for others",
  upload: "a folder beside the file, which goes along as /work; over REST its hash",
  volumes: "`SOURCE:DIR[:ro]`, folders or named volumes of the node",
  secrets: "`NAME` as a file in /run/secrets, `NAME:VARIABLE` as a variable",
  artifacts: "globs of files that are kept when it has ended",
  devices: "devices of the node, such as /dev/fuse",
  gpus: "a number, or `all`",
  result: "a file with a JSON value, up to 64 KiB, for the jobs after it (`nl help order`)",
  notify:
    "who is told when it fails: an address, `command`, or `{to, when, secret}` (`nl help order`)",
  require: "labels that its node must have: `{gpu: a100}`; `node` is the name of the node",
  prefer: "the same, where there is room on such a node",
  placement:
    "`least-loaded`, `round-robin`, `random`, `capacity-aware`, `binpack` or `spread`; or as the cluster is set",
  after: "jobs that must have ended before: `[ID]`, or `{job: ID, when}`; in a flow, their names",
  array: "many of one: `200`, or `count` or `items`, `max_parallel`, `only`",
  concurrency: "`KEY` that one job has at a time; `overlap` is `queue`, `replace` or `refuse`",
};
