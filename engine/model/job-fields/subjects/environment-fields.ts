import { type JobSpec, NETWORKS, PULLS } from "../../job-spec.ts";
import type { FieldTable } from "../field.ts";
import { MIB, TIB } from "./units.ts";

/** The environment of a task, and its standard streams. */
export const ENVIRONMENT_FIELDS = {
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
  lacksInput: {
    type: "boolean",
    default: false,
    level: 15,
    description: "The submitter has not passed on its standard input, so reading it fails",
  },
  held: {
    type: "boolean",
    default: false,
    level: 2,
    description: "Output is held until the submitter has read it",
  },
} as const satisfies Partial<FieldTable<JobSpec>>;
