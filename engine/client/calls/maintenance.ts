import {
  type ReloadSettingsResponse,
  type RenewNodeResponse,
  type RotateAuthorityResponse,
  UpkeepService,
} from "../../../proto/gen/nl/v1/upkeep.ts";
import type { Answer } from "../client.ts";
import type { Traits, UnaryCalls } from "../unary-calls.ts";

export type MaintenanceCalls = {
  /** Gives a node a new key and certificate without a restart. */
  renewNode(nodeId: string): Answer<RenewNodeResponse>;
  /** Reloads a node's configuration file. An invalid file is reported and changes nothing. */
  reloadSettings(nodeId: string): Answer<ReloadSettingsResponse>;
  /** Call it once without `finish` to add the new CA, and later with it to drop the old one. */
  rotateAuthority(request: { readonly finish: boolean }): Answer<RotateAuthorityResponse>;
};

/** These calls contact several nodes in turn, and each writes to its disk. */
const LONG: Partial<Traits> = { tryMillis: 60_000 };

/** Certificate rotation and configuration reloads. */
export const maintenanceCalls = (calls: UnaryCalls): MaintenanceCalls => ({
  renewNode: (nodeId) => calls.call(UpkeepService.renewNode, { nodeId }, LONG),
  reloadSettings: (nodeId) => calls.call(UpkeepService.reloadSettings, { nodeId }, LONG),
  rotateAuthority: (request) => calls.call(UpkeepService.rotateAuthority, request, LONG),
});
