import { DRIVERS, type JobSpec } from "../../job-spec.ts";
import type { FieldTable } from "../field.ts";

/** What a job runs. */
export const PROGRAM_FIELDS = {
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
} as const satisfies Partial<FieldTable<JobSpec>>;
