import type { Result } from "../../lib/result.ts";
import { DEFAULT_IMAGE } from "../../model/job-spec.ts";
import type { SandboxReuse } from "../../model/node/node-config.ts";
import type { DriverPolicy } from "../drivers/driver-ladder.ts";
import { readHandoff, writeHandoff } from "./agent-handoff.ts";

/** How a node runs its jobs. */
export type HostSettings = DriverPolicy & {
  /** The image for jobs that do not specify one. */
  readonly defaultImage: string;
  /** Whether short elements of an array share containers; absent = true. */
  readonly reusesContainers?: boolean | undefined;
  /** Absent = `auto`. */
  readonly sandboxReuse?: SandboxReuse | undefined;
  /** With less free disk space, new output is not stored. */
  readonly minFreeBytes: number;
  /** Of the artifacts of one task; absent = the default. */
  readonly artifactLimitBytes?: number | undefined;
};

const FILE = "settings.json";

export const writeSettings = (directory: string, settings: HostSettings): Result<void, string> =>
  writeHandoff(directory, FILE, settings);

/** The `min-free` of the latest agent; null if it is unknown. */
export const readMinFreeBytes = (directory: string): number | null =>
  readHandoff<HostSettings>(directory, FILE)?.minFreeBytes ?? null;

/** Reads the settings of the latest agent on each call, or else those from the host's start. */
export function currentSettings(
  directory: string,
  started: Omit<HostSettings, "defaultImage">,
): HostSettings {
  const initial = { defaultImage: DEFAULT_IMAGE, ...started };
  const get = (_: HostSettings, name: string | symbol): unknown => {
    const latest = readHandoff<HostSettings>(directory, FILE) ?? {};
    return Reflect.get(name in latest ? latest : initial, name);
  };
  return new Proxy(initial, { get });
}
