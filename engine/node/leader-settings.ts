import { LEADER_DEFAULTS, type LeaderSettings } from "../leader/settings.ts";
import type { NodeConfig } from "../model/node/node-config.ts";
import { longestKeepMillis } from "../model/node/server-settings.ts";
import type { Replica } from "../replica/replica.ts";
import { retentionSettings } from "../state/jobs/retention.ts";

type HasView = Pick<Replica, "view">;

/** A server with a shorter `keep-jobs` must not delete what another was set up to keep. */
export const keptMillis = (config: NodeConfig, { view }: HasView): number =>
  Math.max(config.keepJobsMillis, longestKeepMillis(view.servers));

/** The getters follow a reload of the configuration, and changes of the other servers. */
export const leaderSettings = (config: NodeConfig, replica: HasView): LeaderSettings => ({
  ...LEADER_DEFAULTS,
  suspectMillis: config.suspectMillis,
  lostMillis: config.lostMillis,
  leaseMillis: config.leaseMillis,
  get keepsLastRuns() {
    return retentionSettings(keptMillis(config, replica)).keepsLastRuns;
  },
  get jobsKeptMillis() {
    return keptMillis(config, replica);
  },
  get copyLimitBytes() {
    return config.copyLimitBytes ?? LEADER_DEFAULTS.copyLimitBytes;
  },
  get copiesLargerData() {
    return config.copyLimitBytes === null;
  },
});
