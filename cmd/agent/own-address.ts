import { setTimeout } from "node:timers/promises";
import { splitAddress } from "../../engine/lib/network/host-of.ts";
import type { NodeConfig } from "../../engine/model/node/node-config.ts";
import type { NodeLogger } from "../../engine/node/bun-platform.ts";
import { listeningEndpoint, readNodeAddresses } from "../../engine/node/node-addresses.ts";
import { listenError } from "../../engine/node/node-failure.ts";
import { NlFailure } from "../cli/nl-failure.ts";
import { isOwnHost, listenErrorCode } from "../data-root/ports.ts";

/** A server waits for the address that it has saved, and rejects a new one that it cannot use. */

type Binding = Pick<NodeConfig, "bindHost">;

const POLL_MILLIS = 500;

/** Call before a server's new address is saved or announced. */
export async function requireUsableAddress(rpcAddress: string, binding: Binding): Promise<void> {
  const endpoint = listeningEndpoint(rpcAddress, binding);
  const code = await listenErrorCode(endpoint.port, endpoint.host);
  if (code === null) return;
  throw new NlFailure(
    listenError(endpoint, code === "EADDRINUSE" ? "port-in-use" : "not-listening"),
  );
}

/**
 * At boot, the address of a VPN or of DHCP can arrive after the service has started. Returns false
 * if `stopping` aborts first.
 */
export async function awaitSavedAddress(
  directory: string,
  options: Binding & { readonly logger: NodeLogger; readonly stopping: AbortSignal },
): Promise<boolean> {
  const { logger, stopping } = options;
  let host = await missingHost(directory, options);
  if (host === null) return true;
  logger.log("warn", `waiting for the address ${host}, which is not on this machine yet`, {
    hint: "if it has changed, run nl node move --listen HOST:PORT; behind NAT, add --bind 0.0.0.0",
  });
  while (host !== null && !stopping.aborted) {
    await setTimeout(POLL_MILLIS);
    host = await missingHost(directory, options);
  }
  return host === null;
}

/** Null also for unreadable addresses and a wrong `--bind`, which the start of the node reports. */
export async function missingHost(directory: string, binding: Binding): Promise<string | null> {
  const saved = readNodeAddresses(directory);
  if (!saved.ok) return null;
  const { host } = splitAddress(saved.value.rpcAddress);
  const isBoundThere = (binding.bindHost ?? host) === host;
  return !isBoundThere || (await isOwnHost(host)) ? null : host;
}
