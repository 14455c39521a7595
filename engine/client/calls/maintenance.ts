import { UpkeepService } from "../../../proto/gen/nl/v1/upkeep.ts";
import type { Client } from "../client.ts";
import { type Traits, type UnaryCalls, WRITE } from "../unary-calls.ts";

export type MaintenanceCalls = Pick<Client, "renewNode" | "reloadSettings" | "rotateAuthority">;

/** Several nodes are asked, one step after the other, and write to their disks. */
const LONG: Traits = { ...WRITE, tryMillis: 60_000 };

/** To do the same again is safe: a node has a newer certificate then. */
export const maintenanceCalls = (calls: UnaryCalls): MaintenanceCalls => ({
  renewNode: (nodeId) => calls.call(UpkeepService.renewNode, { nodeId }, LONG),
  reloadSettings: (nodeId) => calls.call(UpkeepService.reloadSettings, { nodeId }, LONG),
  rotateAuthority: (request) => calls.call(UpkeepService.rotateAuthority, request, LONG),
});
