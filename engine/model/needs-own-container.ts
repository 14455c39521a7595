import type { JobSpec } from "./job-spec.ts";

/** Whether the spec rules out a container that other elements use, and that ends with its task host. */
export function needsOwnContainer(spec: JobSpec): boolean {
  const needsAdoption = spec.once || spec.onLost === "wait" || spec.lostAfterMillis > 0;
  const reachesOut = spec.network !== "none" || spec.devices.length > 0 || spec.gpus !== "";
  return needsAdoption || reachesOut || spec.pull === "always" || spec.command.length === 0;
}
