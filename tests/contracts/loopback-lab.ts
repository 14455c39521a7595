import type { Result } from "../../engine/lib/result.ts";
import type { NodeId, PeerId, UnixMillis } from "../../engine/model/ids.ts";
import { bunClock, bunRandom, bunTimers } from "../../engine/node/bun-platform.ts";
import type { TlsIdentity } from "../../engine/security/certificates/certificate-files.ts";
import {
  type Authority,
  createAuthority,
  issueClientCertificate,
  issueNodeCertificate,
} from "../../engine/security/certificates/certificates.ts";
import { RAFT_PROTOCOL } from "../../engine/transport/frame-socket.ts";
import { GrpcServer } from "../../engine/transport/grpc/grpc-server.ts";
import { TlsTransport } from "../../engine/transport/tls-transport.ts";
import type { LabNode, NodeOptions, TransportLab } from "./transport.ts";
import { nodeIdOf } from "./transport.ts";

const now = Date.now() as UnixMillis;

export const realTimers = bunTimers();
export const realRandom = bunRandom();
export const silentLogger = { log: () => {} };

/** Real transports on loopback, each with a server and certificates of its own. */
export class LoopbackLab implements TransportLab {
  readonly #authorities = new Map<string, Promise<Authority>>();

  async create(options: NodeOptions): Promise<LabNode> {
    const { peerId, storeId = `store-${peerId}`, clusterId = "blue" } = options;
    const nodeId = nodeIdOf(options);
    const tls = options.isUser ? await this.user(clusterId) : await this.node(clusterId, nodeId);
    const server = new GrpcServer({ tls, timers: realTimers });
    const port = Number(options.at?.address.split(":")[1] ?? 0);
    const bound = value(await server.listen({ host: "127.0.0.1", port }));
    const address = {
      peerId: peerId as PeerId,
      nodeId,
      storeId,
      address: `127.0.0.1:${bound}`,
    };
    const transport = new TlsTransport({
      clusterId,
      self: address,
      membersAt: [],
      tls,
      clock: bunClock(),
      timers: realTimers,
      random: realRandom,
      logger: silentLogger,
    });
    server.serve(RAFT_PROTOCOL, (socket) => transport.accept(socket));
    const kill = async () => {
      transport.stop();
      await server.stop(0);
    };
    return { transport, address, kill };
  }

  async node(clusterId: string, nodeId: NodeId): Promise<TlsIdentity> {
    const authority = await this.authority(clusterId);
    const node = value(await issueNodeCertificate(authority, { nodeId, addresses: [], now }));
    return { ...node, caPem: authority.certificatePem };
  }

  async user(clusterId: string): Promise<TlsIdentity> {
    const authority = await this.authority(clusterId);
    const user = { user: "alice", role: "admin", now } as const;
    const client = value(await issueClientCertificate(authority, user));
    return { ...client, caPem: authority.certificatePem };
  }

  authority(clusterId: string): Promise<Authority> {
    const existing = this.#authorities.get(clusterId);
    const authority = existing ?? createAuthority({ clusterId, now }).then(value);
    this.#authorities.set(clusterId, authority);
    return authority;
  }
}

export function value<T, E>(result: Result<T, E>): T {
  if (!result.ok) throw new Error(JSON.stringify(result.error));
  return result.value;
}
