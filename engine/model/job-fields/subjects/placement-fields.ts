import { type JobSpec, KILL_MODES, PLACEMENTS } from "../../job-spec.ts";
import type { FieldTable } from "../field.ts";

const NODE_LABELS = {
  type: "list",
  default: [],
  maxItems: 64,
  acceptsMapping: true,
} as const;

/** The node on which a job runs. */
export const PLACEMENT_FIELDS = {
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
    customFlags: [
      {
        name: "machine",
        value: "HOST",
        description: "Run on any node of this host; with --here, in the same directory there",
      },
    ],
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
  oversubscribe: {
    type: "boolean",
    name: "oversubscribe",
    default: false,
    level: 14,
    description: "With `here`: start at once, and reserve no slot, CPU or memory; quotas apply",
    flag: { name: "oversubscribe", description: "With --here: start at once, without a slot" },
  },
  mailto: {
    type: "text",
    name: "mailto",
    default: "",
    level: 14,
    format: {
      // No address can be an option of sendmail, a file, a program or a further header.
      pattern: /^(?=.{1,900}$)\w[\w@.+%!=:'&$\\-]*(?:[ ,]+\w[\w@.+%!=:'&$\\-]*)*$/,
      message: "must be user names or email addresses, with at most 900 characters in all",
      hint: "mailto: [alice, ops@example.com]",
    },
    acceptsList: true,
    description: "With `here`: addresses to which the machine's sendmail sends any output",
    flag: { name: "mailto", value: "ADDRESSES", description: "With --here: mail any output" },
  },
  killMode: {
    type: "choice",
    name: "kill_mode",
    choices: KILL_MODES,
    default: "control-group",
    level: 14,
    description:
      "For processes that outlive the command: `control-group` stops them and fails the job, `stop` only stops them, and `process` (with `here`) leaves them running",
    flag: { name: "kill-mode", value: "MODE", description: "Action for background processes" },
  },
} as const satisfies Partial<FieldTable<JobSpec>>;
