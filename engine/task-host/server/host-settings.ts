import type { Result } from "../../lib/result.ts";
import { DEFAULT_IMAGE } from "../../model/job-spec.ts";
import type { DriverPolicy } from "../drivers/driver-ladder.ts";
import { readHandoff, writeHandoff } from "./agent-handoff.ts";

/** How a node runs its jobs. */
export type HostSettings = DriverPolicy & {
  /** Of jobs that name none. */
  readonly defaultImage: string;
  /** With less room on its disk, new output is not kept. */
  readonly minFreeBytes: number;
};

const FILE = "settings.json";

export const writeSettings = (directory: string, settings: HostSettings): Result<void, string> =>
  writeHandoff(directory, FILE, settings);

/** As the last agent has left them, at each look; until one has, as the host was started. */
export function currentSettings(
  directory: string,
  started: Omit<HostSettings, "defaultImage">,
): HostSettings {
  const now = (): HostSettings => ({
    defaultImage: DEFAULT_IMAGE,
    ...started,
    ...readHandoff<HostSettings>(directory, FILE),
  });
  return {
    get choice() {
      return now().choice;
    },
    get plainFor() {
      return now().plainFor;
    },
    get defaultImage() {
      return now().defaultImage;
    },
    get minFreeBytes() {
      return now().minFreeBytes;
    },
  };
}
