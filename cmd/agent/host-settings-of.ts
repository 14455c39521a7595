import { defaultSizeLimit } from "../../engine/model/blobs/store-limits.ts";
import type { NodeConfig } from "../../engine/model/node/node-config.ts";
import type { HostSettings } from "../../engine/task-host/server/host-settings.ts";

/** The settings that a reload can change are read on each use. */
export const hostSettingsOf = (config: NodeConfig): HostSettings => ({
  ...config.drivers,
  hasPlainFallback: config.plainFallback === "on",
  get minFreeBytes() {
    return config.minFreeBytes;
  },
  get reusesContainers() {
    return config.containerReuse === "on";
  },
  get sandboxReuse() {
    return config.sandboxReuse;
  },
  get artifactLimitBytes() {
    return config.artifactLimitBytes ?? defaultSizeLimit(config.storeLimitBytes);
  },
});
