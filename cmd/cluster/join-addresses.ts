import { isLoopback } from "../../engine/model/node/is-loopback.ts";

export const LOOPBACK_ONLY = "this cluster listens on loopback only, so no other machine can join";

/** Enough addresses that one of them usually responds. */
const ADDRESSES_MAX = 3;

/** The servers' addresses to give a joining node; those on loopback only if there are no others. */
export function joinAddresses(servers: readonly string[]): readonly string[] {
  const remote = servers.filter((address) => !isLoopback(address));
  return (remote.length > 0 ? remote : servers).slice(0, ADDRESSES_MAX);
}
