import { FEATURE_LEVEL } from "../../model/feature-level.ts";
import type { NodeId } from "../../model/ids.ts";
import type { CommandBody } from "../command.ts";

/** The commands with which the proposing user adds a personal worker. It requests the name `n9`. */
export function personalJoinCommands(storeId: string): readonly [CommandBody, CommandBody] {
  const token = { tokenId: storeId, secretHash: "hash" };
  const limits = { lifetimeMillis: 3_600_000, uses: 1 };
  const addresses = { rpcAddress: "chosen:7171", httpAddress: "chosen:7181" };
  const version = { featureLevel: FEATURE_LEVEL, version: "test" };
  const node = { name: "n9" as NodeId, storeId, seat: "voter", ...addresses, ...version } as const;
  return [
    { kind: "create-join-token", ...token, ...limits, role: "worker", personal: true },
    { kind: "redeem-join-token", ...token, node },
  ];
}
