import { readFileSync } from "node:fs";
import { join } from "node:path";
import { splitAddress } from "../lib/network/host-of.ts";
import { err, ok, type Result } from "../lib/result.ts";
import { type NlError, nlError } from "../model/error-code.ts";
import { isLoopback } from "../model/node/is-loopback.ts";
import type { NodeConfig } from "../model/node/node-config.ts";
import { replaceSynced } from "../storage/node-files.ts";

/** `host:port` of a node's two ports, as the other members reach it. */
export type NodeAddresses = { readonly rpcAddress: string; readonly httpAddress: string };

export type Endpoint = { readonly host: string; readonly port: number };

/** Where a node that is advertised as `address` listens: there, unless a bind host is set. */
export const listeningEndpoint = (
  address: string,
  { bindHost }: Pick<NodeConfig, "bindHost">,
): Endpoint => {
  const { host, port } = splitAddress(address);
  return { host: bindHost ?? host, port };
};

/**
 * A server with an owner is used from its own machine, so it stays available on loopback when it
 * is opened to other machines. Empty if `listeningEndpoint` already covers that.
 */
export function ownerEndpoints(
  address: string,
  config: Pick<NodeConfig, "bindHost" | "permissions">,
): readonly Endpoint[] {
  const { host, port } = listeningEndpoint(address, config);
  const isCovered = isLoopback(host) || host === "0.0.0.0" || host === "::";
  return config.permissions.owner === null || isCovered ? [] : [{ host: "127.0.0.1", port }];
}

export const addressOfEndpoint = ({ host, port }: Endpoint): string =>
  host.includes(":") ? `[${host}]:${port}` : `${host}:${port}`;

export const nodeAddressesPath = (nodeDirectory: string): string =>
  join(nodeDirectory, "node.json");

/**
 * The content of the addresses file. It has a checksum, because one corrupt digit of a port would
 * make the node unreachable. A file without a checksum was edited manually and is trusted.
 */
export const nodeAddressesText = ({ rpcAddress, httpAddress }: NodeAddresses): string =>
  JSON.stringify({ rpcAddress, httpAddress, check: checkOf({ rpcAddress, httpAddress }) });

/** Replaces the file atomically, because a node's addresses can change. */
export function writeNodeAddresses(nodeDirectory: string, addresses: NodeAddresses): void {
  replaceSynced(nodeAddressesPath(nodeDirectory), nodeAddressesText(addresses));
}

export function readNodeAddresses(nodeDirectory: string): Result<NodeAddresses, NlError> {
  const path = nodeAddressesPath(nodeDirectory);
  const parsed = parse(path);
  if (!parsed.ok) return parsed;
  const { rpcAddress, httpAddress, check } = parsed.value;
  if (typeof rpcAddress !== "string" || typeof httpAddress !== "string") {
    return err(rejection(`${path} does not contain the node's addresses`));
  }
  const addresses = { rpcAddress, httpAddress };
  if (check === undefined || check === checkOf(addresses)) return ok(addresses);
  return err(
    rejection(`${path} is damaged or was edited; if you edited it, also remove its "check" field`),
  );
}

function parse(path: string): Result<Readonly<Record<string, unknown>>, NlError> {
  try {
    return ok(Object(JSON.parse(readFileSync(path, "utf8"))));
  } catch (cause) {
    return err(rejection(`cannot read ${path}: ${String(cause)}`));
  }
}

const rejection = (message: string): NlError => nlError("refused", message, "nothing was changed");

const checkOf = ({ rpcAddress, httpAddress }: NodeAddresses): string =>
  Bun.hash.crc32(`${rpcAddress} ${httpAddress}`).toString(16).padStart(8, "0");
