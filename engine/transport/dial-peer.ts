import { connect, type SecureContext, type TLSSocket } from "node:tls";
import { splitAddress } from "../lib/network/host-of.ts";
import type { PeerAddress } from "../platform/transport.ts";
import { nodeServerName } from "../security/certificates/server-name.ts";
import type { NodeProtocol } from "./frame-socket.ts";

/** Opens a TLS connection to a peer and negotiates `protocol`. */
export function dialPeer(
  peer: Pick<PeerAddress, "nodeId" | "address">,
  protocol: NodeProtocol,
  secureContext: SecureContext,
): TLSSocket {
  return connect({
    ...hostAndPort(peer.address),
    secureContext,
    // TLS must verify that the listener is this node, regardless of environment variables.
    servername: nodeServerName(peer.nodeId),
    rejectUnauthorized: true,
    ALPNProtocols: [protocol],
  });
}

/** Accepts `[::1]:7171` and `host:7171`. An address without a port fails like port 0. */
function hostAndPort(address: string): { readonly host: string; readonly port: number } {
  const { host, port } = splitAddress(address);
  return { host, port: Number.isInteger(port) && port > 0 && port < 65536 ? port : 0 };
}
