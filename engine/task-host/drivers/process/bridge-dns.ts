import { isIPv4 } from "node:net";
import { networkInterfaces } from "node:os";
import { orNull } from "../../../lib/result.ts";
import { tryReadFile } from "../../../storage/small-files/try-read-file.ts";

export type NodeDns = {
  readonly resolvConf: string;
  /** The resolv.conf in which systemd-resolved lists the servers behind its stub. */
  readonly upstreamConf: string;
  readonly ownAddresses: readonly string[];
};

export type BridgeDns = {
  /** The job's /etc/resolv.conf. */
  readonly resolvConf: string;
  readonly pastaOptions: readonly string[];
};

/** No host has these: the dummy address of RFC 7600, and one in the discard prefix of RFC 6666. */
const FORWARDED_IPV4 = "192.0.0.8";
const FORWARDED_IPV6 = "100::53";

const SYSTEMD_STUB = "127.0.0.53";
const LOOPBACK_OR_LINK_LOCAL = /^(?:127\.|169\.254\.|0\.0\.0\.0$|::1?$|fe80:)/i;
const SERVER_LINE = /^[ \t]*nameserver[ \t]+([^\s#;]+).*\n?/gm;

/**
 * How a job with `--network bridge` resolves names. It can reach neither the node nor link-local
 * addresses, so pasta forwards its queries to a name server there, and no other traffic.
 */
export function bridgeDns(node: NodeDns = readNodeDns()): BridgeDns {
  const isReachable = (server: string): boolean =>
    !LOOPBACK_OR_LINK_LOCAL.test(server) && !node.ownAddresses.includes(server);
  const servers = serversIn(node.resolvConf);
  const upstream = serversIn(node.upstreamConf);
  // A direct connection is better, because earlier versions of pasta forward only UDP.
  if (servers[0] === SYSTEMD_STUB && upstream[0] !== undefined && isReachable(upstream[0])) {
    const resolvConf = withServers(node.upstreamConf, upstream.filter(isReachable));
    return { resolvConf, pastaOptions: [] };
  }
  const usable = servers.flatMap((server, position) => {
    if (isReachable(server)) return [server];
    // pasta forwards only to the first server of each address family.
    const isFirst = servers.findIndex((one) => isIPv4(one) === isIPv4(server)) === position;
    return isFirst ? [isIPv4(server) ? FORWARDED_IPV4 : FORWARDED_IPV6] : [];
  });
  const forwarded = usable.filter((server) => !servers.includes(server));
  return {
    resolvConf: withServers(node.resolvConf, usable),
    pastaOptions: forwarded.flatMap((address) => ["--dns-forward", address]),
  };
}

function readNodeDns(): NodeDns {
  const interfaces = Object.values(orNull(networkInterfaces) ?? {});
  return {
    resolvConf: tryReadFile("/etc/resolv.conf") ?? "",
    upstreamConf: tryReadFile("/run/systemd/resolve/resolv.conf") ?? "",
    ownAddresses: interfaces.flatMap((addresses = []) => addresses.map(({ address }) => address)),
  };
}

const serversIn = (conf: string): readonly string[] =>
  Array.from(conf.matchAll(SERVER_LINE), ([, server = ""]) => server);

const withServers = (conf: string, servers: readonly string[]): string =>
  servers.map((server) => `nameserver ${server}\n`).join("") + conf.replace(SERVER_LINE, "");
