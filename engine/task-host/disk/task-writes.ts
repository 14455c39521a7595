import type { JobSpec } from "../../model/job-spec.ts";
import { driverKind } from "../../model/node/driver-capabilities.ts";
import { workDirectories } from "../artifacts/artifact-directories.ts";
import type { WritablePaths } from "./task-meter.ts";

/** Whether the guard watches a task. One with `here` uses the node's disk only for its outputs. */
export function mayFillDisk(spec: JobSpec, driver: string, files: WritablePaths): boolean {
  if (spec.here !== "") return spec.outputs !== "";
  const hasWorkDirectory = (): boolean => workDirectories(spec, files.directory).length > 0;
  return driverKind(driver) === "plain" || files.cacheDirectory !== undefined || hasWorkDirectory();
}
