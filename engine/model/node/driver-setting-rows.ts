import { DEFAULT_IMAGE, DRIVERS } from "../job-spec.ts";
import type { NodeConfig } from "./node-config.ts";

/** The part of `SETTING_ROWS` that chooses how jobs run. */
export const DRIVER_SETTING_ROWS = {
  drivers: {
    flags: {
      driver: {
        valueHint: "NAME",
        description: `Task driver: ${DRIVERS.join(", ")}`,
        helpOrder: 1,
        format: ({ drivers }: NodeConfig) => drivers.choice,
      },
      image: {
        valueHint: "IMAGE",
        description: `Image for Docker jobs that do not specify one (default ${DEFAULT_IMAGE})`,
        helpOrder: 3,
        format: ({ drivers }: NodeConfig) => drivers.defaultImage,
      },
    },
    helpGroup: "jobs",
    default: { choice: "auto", plainFor: "nobody", defaultImage: DEFAULT_IMAGE },
  },
  plainFallback: {
    flag: "plain-fallback",
    valueHint: "on|off",
    description: "Run jobs unconfined if no other driver works (nl help confinement)",
    helpGroup: "jobs",
    helpOrder: 2,
    type: { kind: "choice", values: ["on", "off"] },
    default: "off",
  },
  containerReuse: {
    flag: "container-reuse",
    valueHint: "on|off",
    description: "Reuse Docker containers for short elements of an array (nl help docker)",
    helpGroup: "jobs",
    helpOrder: 4,
    type: { kind: "choice", values: ["on", "off"] },
    default: "on",
    reloads: true,
  },
  sandboxReuse: {
    flag: "sandbox-reuse",
    valueHint: "auto|on|off",
    description: "Reuse process sandboxes for a user's short separate jobs (nl help sandbox)",
    helpGroup: "jobs",
    helpOrder: 5,
    type: { kind: "choice", values: ["auto", "on", "off"] },
    default: "auto",
    reloads: true,
  },
} as const;
