import { connect } from "node:net";
import { splitAddress } from "../../engine/lib/network/host-of.ts";
import type { NodeAddresses } from "../../engine/node/node-addresses.ts";
import { nlFailure } from "../cli/nl-failure.ts";
import { isFree } from "../data-root/ports.ts";
import { HTTP_OFFSET } from "./settings/listen-addresses.ts";

/** Defaults for a joining node: the addresses that it advertises. */

const PORT = 7171;
/** The number of nodes on one machine that can find a port automatically. */
const PORTS_MAX = 100;
const CONNECT_MILLIS = 3_000;

/** Uses the local address of a connection to a member, which that member can connect back to. */
export async function ownAddresses(members: readonly string[]): Promise<NodeAddresses> {
  for (const member of members) {
    const host = await hostTowards(splitAddress(member));
    if (host === null) continue;
    const port = await freePort(host);
    const urlHost = host.includes(":") ? `[${host}]` : host;
    return { rpcAddress: `${urlHost}:${port}`, httpAddress: `${urlHost}:${port + HTTP_OFFSET}` };
  }
  const sentence = `cannot join at ${members.join(", ")}: no member is reachable`;
  const hint = "specify the HTTPS address of a running member (usually its gRPC port + 10)";
  throw nlFailure("unreachable", sentence, `${hint} with --addr`);
}

/** A node that can join over HTTPS but reaches no gRPC port would be a member without contact. */
export async function requireServer(rpcAddresses: readonly string[]): Promise<void> {
  const hosts = await Promise.all(rpcAddresses.map((one) => hostTowards(splitAddress(one))));
  if (hosts.length === 0 || hosts.some((host) => host !== null)) return;
  throw nlFailure(
    "unreachable",
    `the host cannot connect to the gRPC port of any server (${rpcAddresses.join(", ")})`,
    "open these ports in the firewall: nl help nodes",
  );
}

function hostTowards(member: ReturnType<typeof splitAddress>): Promise<string | null> {
  return new Promise((resolve) => {
    const socket = connect(member);
    const end = (host: string | null): void => {
      socket.destroy();
      resolve(host);
    };
    socket.setTimeout(CONNECT_MILLIS, () => end(null));
    socket.once("error", () => end(null));
    socket.once("connect", () => end(socket.localAddress?.replace(/^::ffff:/, "") ?? null));
  });
}

async function freePort(host: string): Promise<number> {
  for (let port = PORT; port < PORT + PORTS_MAX; port++) {
    if ((await isFree(port, host)) && (await isFree(port + HTTP_OFFSET, host))) return port;
  }
  const sentence = `no free port on ${host}, starting from ${PORT}`;
  throw nlFailure("refused", sentence, "specify one with --listen HOST:PORT");
}
