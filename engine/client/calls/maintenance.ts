import {
  type ReloadSettingsResponse,
  type RenewNodeResponse,
  type RotateAuthorityResponse,
  UpkeepService,
} from "../../../proto/gen/nl/v1/upkeep.ts";
import type { Answer } from "../client.ts";
import type { Traits, UnaryCalls } from "../unary-calls.ts";

export type MaintenanceCalls = {
  /** It has a new key and certificate, and goes on serving. */
  renewNode(nodeId: string): Answer<RenewNodeResponse>;
  /** It reads its file again. What is wrong there is said, and changes nothing. */
  reloadSettings(nodeId: string): Answer<ReloadSettingsResponse>;
  /** First without, later with `finish`: the old authority is dropped then. */
  rotateAuthority(request: { readonly finish: boolean }): Answer<RotateAuthorityResponse>;
};

/** Several nodes are asked, one step after the other, and write to their disks. */
const LONG: Partial<Traits> = { tryMillis: 60_000 };

/** To do the same again is safe: a node has a newer certificate then. */
export const maintenanceCalls = (calls: UnaryCalls): MaintenanceCalls => ({
  renewNode: (nodeId) => calls.call(UpkeepService.renewNode, { nodeId }, LONG),
  reloadSettings: (nodeId) => calls.call(UpkeepService.reloadSettings, { nodeId }, LONG),
  rotateAuthority: (request) => calls.call(UpkeepService.rotateAuthority, request, LONG),
});
