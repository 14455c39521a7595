import { createHash } from "node:crypto";
import { readlinkSync, realpathSync } from "node:fs";
import type { NodeLabels } from "../../model/constraints.ts";
import { machineIdLabels } from "../../model/node/machine-id.ts";
import { bootId } from "./boot-clock.ts";

/**
 * The labels by which nodes recognize that they share a machine. None if /proc does not show the
 * namespaces.
 */
export function machineLabels(directory: string): NodeLabels {
  const { DOCKER_HOST = "", DOCKER_CONTEXT = "" } = process.env;
  try {
    const namespaces = ["pid", "net"].map((kind) => readlinkSync(`/proc/self/ns/${kind}`));
    return machineIdLabels(digest([bootId(), ...namespaces]), {
      account: digest([`${process.getuid?.()}`, DOCKER_HOST, DOCKER_CONTEXT]),
      directory: realpathSync(directory),
    });
  } catch {
    return {};
  }
}

const digest = (parts: readonly string[]): string =>
  createHash("sha256").update(parts.join("\0")).digest("hex").slice(0, 32);
