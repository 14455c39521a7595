import type { JobSpec } from "../../job-spec.ts";
import { DESCRIPTION_FORMAT } from "../description-format.ts";
import type { FieldTable } from "../field.ts";
import { DAY } from "./units.ts";

/** How a job relates to other jobs, and reports its end. */
export const FLOW_FIELDS = {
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
  skipUnsuited: {
    type: "boolean",
    name: "skip_unsuited",
    default: false,
    level: 15,
    description: "With `all_nodes`, run on each node that can, and leave out the others",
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
      "Pass the `result` of a successful run to the schedule's next run (`nl help connect-runs`)",
  },
  multilineCursor: {
    type: "boolean",
    name: "multiline_cursor",
    default: false,
    level: 15,
    description: "With `carry`, a text result may have several lines (`nl help carry`)",
  },
  mergesInputs: {
    type: "boolean",
    name: "merge_inputs",
    default: false,
    level: 15,
    description:
      "Merge the inputs with the upload, and set `$NL_INPUTS` to `/work` (`nl help inputs`)",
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
} as const satisfies Partial<FieldTable<JobSpec>>;
