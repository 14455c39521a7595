import type { JobSpec } from "../job-spec.ts";
import { needsSandbox, sandboxOption } from "../jobs/needs-sandbox.ts";
import { driversOfNode, needsOwnFiles } from "./driver-capabilities.ts";

type Node = Parameters<typeof driversOfNode>[0];

/** How many of a schedule's newest jobs show which driver its steps had. */
export const DRIVER_EVIDENCE_JOBS = 20;

const SANDBOXES = ["unshare", "bubblewrap"];

/**
 * Whether 1.6.0 gave a step with `driver: auto` no sandbox. `drivers` are those of its last attempts.
 * A step that has also run in a sandbox does not count while a node has one.
 */
export function ranUnconfined(
  spec: JobSpec,
  { nodes, drivers }: { readonly nodes: readonly Node[]; readonly drivers: readonly string[] },
): boolean {
  const workers = nodes.filter((node) => node.drivers.length > 0);
  const unconfined = workers.filter((node) => !confines(node, spec));
  if (unconfined.length === 0 || (sandboxOption(spec) ?? needsSandbox(spec)) !== null) return false;
  const isEverywhere = unconfined.length === workers.length;
  const wasConfined = drivers.some((name) => name === "docker" || SANDBOXES.includes(name));
  return drivers.includes("plain") ? isEverywhere || !wasConfined : isEverywhere && !wasConfined;
}

/** By the drivers and the order of 1.6.0. */
function confines(node: Node, spec: JobSpec): boolean {
  if (node.drivers.some((name) => SANDBOXES.includes(name))) return true;
  const lacks = driversOfNode(node).find(({ kind }) => kind === "docker")?.lacks;
  if (lacks === undefined || lacks.includes("default-image")) return false;
  return !(lacks.includes("files") && needsOwnFiles(spec));
}
