import { availableParallelism } from "node:os";
import type { NodeConfig } from "../../../engine/model/node/node-config.ts";
import { personalOwner } from "../../../engine/node/known-servers.ts";
import { ownUser } from "./account-flags.ts";

/**
 * What differs on a personal worker; empty for any other node. It offers its own account, and only
 * to its owner. It has fewer slots, because it often shares its machine with other nodes.
 */
export function personalSettings(directory: string, config: NodeConfig): Partial<NodeConfig> {
  const owner = personalOwner(directory);
  if (owner === null) return {};
  return {
    permissions: { ...config.permissions, accounts: [{ ...ownUser(), ...owner }] },
    slots: "slots" in config.given ? config.slots : availableParallelism(),
  };
}
