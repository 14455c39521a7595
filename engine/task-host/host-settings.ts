import { DEFAULT_IMAGE } from "../lib/job-spec.ts";
import type { Result } from "../lib/result.ts";
import type { DriverPolicy } from "./driver-ladder.ts";
import { leaveFile, readLeft } from "./left-by-agent.ts";

/** How a node runs its jobs. */
export type HostSettings = DriverPolicy & {
  /** Of jobs that name none. */
  readonly defaultImage: string;
  /** With less room on its disk, new output is not kept. */
  readonly minFreeBytes: number;
};

const FILE = "settings.json";

export const writeSettings = (folder: string, settings: HostSettings): Result<void, string> =>
  leaveFile(folder, FILE, settings);

/** As the last agent has left them, at each look; until one has, as the host was started. */
export function currentSettings(
  folder: string,
  started: Omit<HostSettings, "defaultImage">,
): HostSettings {
  const now = (): HostSettings => ({
    ...{ defaultImage: DEFAULT_IMAGE, ...started },
    ...readLeft<HostSettings>(folder, FILE),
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
