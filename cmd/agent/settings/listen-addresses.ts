import type { NodeAddresses } from "../../../engine/node/node-addresses.ts";
import { inGroup, valueFlag } from "../../cli/args.ts";
import { parseAddress } from "../../cli/input/address-flag.ts";
import { UsageError } from "../../cli/usage-error.ts";
import type { SettingValues } from "./settings.ts";

/** The default HTTPS port is the gRPC port plus this offset. */
export const HTTP_OFFSET = 10;

export const LISTEN_ARGS = {
  listen: inGroup(
    "common",
    valueFlag(
      "HOST:PORT",
      "gRPC address of this node; a new value changes an existing node's address",
    ),
    5,
  ),
  http: inGroup(
    "network",
    valueFlag("HOST:PORT", "HTTPS address (default: the --listen port + 10)"),
    2,
  ),
} as const;

/** Null when `--listen` is not given. */
export function listenAddresses(args: SettingValues): NodeAddresses | null {
  const { listen, http } = args;
  if (listen === undefined) {
    if (http !== undefined) throw new UsageError("--http requires --listen HOST:PORT");
    return null;
  }
  const { host, port } = reachable("listen", listen);
  const httpAddress = http ?? `${host}:${port + HTTP_OFFSET}`;
  reachable("http", httpAddress);
  return { rpcAddress: listen, httpAddress };
}

export const isWildcard = (host: string): boolean => /^(0\.0\.0\.0|\[[0:]+\])$/.test(host);

/** Members dial this address, and a wildcard address would connect each of them to itself. */
export function reachable(flag: string, text: string): ReturnType<typeof parseAddress> {
  const address = parseAddress(flag, text);
  if (!isWildcard(address.host)) return address;
  throw new UsageError(
    `--${flag} ${text} is not an address that other nodes can connect to`,
    "use a host name or address of this machine; to listen on all interfaces, add --bind 0.0.0.0",
  );
}
