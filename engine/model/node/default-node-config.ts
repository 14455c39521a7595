import type { NodeConfig } from "./node-config.ts";
import type { Machine } from "./setting-row.ts";
import { SETTING_ROWS, type SettingField } from "./setting-rows.ts";

/** The default of every setting, and the values that no setting changes. */
export function defaultNodeConfig(machine: Machine): NodeConfig {
  const defaults = Object.entries(SETTING_ROWS).map(([field, row]) => [
    field,
    typeof row.default === "function" ? row.default(machine) : row.default,
  ]);
  return {
    ...(Object.fromEntries(defaults) as Pick<NodeConfig, SettingField>),
    grpcPort: 7171,
    httpPort: 7181,
    tickMillis: 100,
    electionTicksMin: 10,
    electionTicksMax: 20,
    // A round every 300 ms keeps an idle leader and its task host below 1.5 % of a core, and an
    // election still needs three lost rounds. New entries are sent immediately.
    heartbeatTicks: 3,
    workerHeartbeatMillis: 2_000,
    suspectMillis: 10_000,
    lostMillis: 30_000,
    leaseMillis: 15_000,
    leaseKillMillis: 25_000,
    membersAt: [],
    given: {},
  };
}
