import { hostOf, splitAddress } from "../../engine/lib/network/host-of.ts";
import { isLoopback } from "../../engine/model/node/is-loopback.ts";
import { isOwnHost } from "../data-root/ports.ts";

/** Where other machines reached a server of the old cluster. */
export type OldAddress = {
  readonly host: string;
  /** The lowest port of the servers on that host. */
  readonly port: number;
  /** This machine has the address, so the restored cluster can keep it. */
  readonly isOwn: boolean;
};

type OldNode = { readonly roles: readonly string[]; readonly rpcAddress: string };

/** Prefers an address of this machine. Null if the old cluster was only on loopback. */
export async function oldAddress(
  nodes: Iterable<OldNode>,
  hasHost = isOwnHost,
): Promise<OldAddress | null> {
  const addresses = await Promise.all(
    openServers(nodes).map(async ({ rpcAddress }) => ({
      host: rpcAddress.replace(/:\d+$/, ""),
      port: splitAddress(rpcAddress).port,
      isOwn: await hasHost(hostOf(rpcAddress)),
    })),
  );
  return addresses.sort((a, b) => Number(b.isOwn) - Number(a.isOwn) || a.port - b.port)[0] ?? null;
}

export const serverHosts = (nodes: Iterable<OldNode>): readonly string[] => [
  ...new Set(openServers(nodes).map(({ rpcAddress }) => hostOf(rpcAddress))),
];

const openServers = (nodes: Iterable<OldNode>): readonly OldNode[] =>
  [...nodes].filter(
    ({ roles, rpcAddress }) =>
      roles.includes("server") && rpcAddress !== "" && !isLoopback(rpcAddress),
  );

/** What became of the old address. `port` is the first of the restored cluster. */
export function addressNote(old: OldAddress | null, port: number, program: string): string {
  if (old === null)
    return "the old ports are not restored; to choose the ports, add --port-base PORT";
  const before = `${old.host}:${old.port}`;
  if (!old.isOwn) {
    return `! this machine lacks the old address ${before}, so other machines cannot connect: add --listen ADDRESS to ${program} up, and invite their users again`;
  }
  return port === old.port
    ? `the cluster keeps its address ${before}`
    : `! the cluster listens on ${old.host}:${port}, but its clients know ${before}; for that port, add --port-base ${old.port} to ${program} up`;
}
