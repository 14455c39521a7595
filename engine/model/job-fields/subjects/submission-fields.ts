import type { JobTable } from "../field.ts";
import { MIB, TIB } from "./units.ts";

/** What the submitter has specified or allowed. */
export const SUBMISSION_FIELDS = {
  unsafePlaceholders: {
    type: "boolean",
    name: "unsafe_placeholders",
    default: false,
    level: 7,
    changesWork: true,
    isConfidential: false,
    description: "Allow placeholders where an item or a parameter would run as code",
    flag: { name: "unsafe-placeholders", helpGroup: "arrays" },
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
    changesWork: false,
    isConfidential: false,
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
    changesWork: true,
    isConfidential: false,
    description: "Fields of a submission that the cluster's job defaults must not replace",
  },
  isOnLostExplicit: {
    type: "boolean",
    default: false,
    // A version that ignores this field has no default for `on_lost` either.
    level: 1,
    changesWork: false,
    isConfidential: false,
    description:
      "`on_lost: rerun` was chosen: the job defaults do not replace it, and it also applies without a sandbox",
  },
  callerEnv: {
    type: "custom",
    default: undefined,
    level: 15,
    changesWork: false,
    isConfidential: true,
    description: "Set if the job has the encrypted environment of its submitter",
  },
  submittedMemoryBytes: {
    type: "size",
    default: 0,
    min: 6 * MIB,
    max: 16 * TIB,
    level: 6,
    changesWork: false,
    isConfidential: false,
    description: "The memory that a job was submitted with, once `memory_max` has raised it",
  },
} as const satisfies Partial<JobTable>;
