import { DRIVERS } from "../../job-spec.ts";
import type { JobTable } from "../field.ts";

/** What a job runs. */
export const PROGRAM_FIELDS = {
  name: {
    type: "text",
    name: "name",
    changesWork: true,
    isConfidential: false,
    description: "Job name; does not have to be unique",
    flag: { name: "name", helpGroup: "common", value: "NAME" },
  },
  command: {
    type: "custom",
    name: "command",
    changesWork: true,
    isConfidential: false,
    description: "Program and arguments, as a list",
  },
  image: {
    type: "text",
    name: "image",
    changesWork: true,
    isConfidential: false,
    description:
      "Container image; without one, the node's default image or a process sandbox is used",
    flag: {
      name: "image",
      helpGroup: "common",
      helpOrder: 3,
      value: "IMAGE",
      description: "Container image (default: the node's default image)",
    },
  },
  driver: {
    type: "choice",
    name: "driver",
    choices: DRIVERS,
    default: "auto",
    changesWork: true,
    isConfidential: false,
    description: "`auto`, `docker`, `process` (sandbox without Docker) or `plain` (no sandbox)",
    flag: { name: "driver", helpGroup: "sandbox", description: "Task driver" },
  },
  env: {
    type: "mapping",
    name: "env",
    changesWork: true,
    isConfidential: true,
    description: "Environment variables; names that start with NL_ are reserved",
    customFlags: [
      {
        name: "env",
        helpGroup: "common",
        alias: "e",
        description: "Set an environment variable; KEY alone copies your value",
      },
      {
        name: "env-file",
        helpGroup: "files",
        value: "FILE",
        description: "Read environment variables from a file of KEY=VALUE lines",
      },
    ],
  },
} as const satisfies Partial<JobTable>;
