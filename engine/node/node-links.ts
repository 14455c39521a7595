import { limitRequests } from "../api/grpc/limit-requests.ts";
import { splitAddress } from "../lib/network/host-of.ts";
import type { NodeId } from "../model/ids.ts";
import type { Clock } from "../platform/clock.ts";
import type { Timers } from "../platform/timers.ts";
import type { Replica } from "../replica/replica.ts";
import {
  certificateDirectory,
  type TlsIdentity,
} from "../security/certificates/certificate-files.ts";
import { HeldCertificates } from "../security/certificates/held-certificates.ts";
import { RAFT_PROTOCOL, SNAPSHOT_PROTOCOL, TUNNEL_PROTOCOL } from "../transport/frame-socket.ts";
import { GrpcBlobLink } from "../transport/grpc/grpc-blob-link.ts";
import { GrpcLeaderLink } from "../transport/grpc/grpc-leader-link.ts";
import { GrpcOutputLink } from "../transport/grpc/grpc-output-link.ts";
import { GrpcServer } from "../transport/grpc/grpc-server.ts";
import { channelOf } from "../transport/grpc/node-channels.ts";
import { Tunnels } from "../transport/grpc/tunnels.ts";
import type { TlsSnapshotLink } from "../transport/snapshots/tls-snapshot-link.ts";
import type { TlsTransport } from "../transport/tls-transport.ts";
import { memoryBytes } from "./machine-memory.ts";
import { UnreachableWorkers } from "./unreachable-workers.ts";

/** Connects a node's certificates to the links and listeners that present them. */

export type Links = {
  readonly leader: GrpcLeaderLink;
  readonly output: GrpcOutputLink;
  readonly blobs: GrpcBlobLink;
  readonly tunnels: Tunnels;
  readonly unreachableWorkers: UnreachableWorkers;
};

type Linking = {
  readonly identity: { readonly clusterId: string; readonly nodeId: NodeId };
  readonly tls: HeldCertificates;
  readonly replica: Pick<Replica, "view">;
  readonly server: GrpcServer;
  readonly clock: Clock;
  readonly timers: Timers;
};

/** A server's links to other nodes, which use its current certificate. */
export function linksOf({ identity, tls, replica, server, clock, timers }: Linking): Links {
  const { clusterId, nodeId } = identity;
  const tunnels = new Tunnels({ clusterId, timers, member: (id) => replica.view.nodes.get(id) });
  server.serve(TUNNEL_PROTOCOL, (socket) => tunnels.accept(socket));
  const options = { credentials: channelOf(tls), tunnels };
  const links = {
    leader: new GrpcLeaderLink({ ...options, nodeId, clock }),
    output: new GrpcOutputLink(options),
    blobs: new GrpcBlobLink(options),
  };
  tls.listen(() => {
    const renewed = channelOf(tls);
    for (const link of Object.values(links)) link.channels.renew(renewed);
  });
  const unreachableWorkers = new UnreachableWorkers({
    nodeId,
    timers,
    nodes: () => replica.view.commonNodes.values(),
    hasTunnel: ({ id }) => tunnels.client(id) !== undefined,
    isUnreachable: ({ id, rpcAddress }) =>
      links.output.isUnreachable({ nodeId: id, address: rpcAddress }),
  });
  return { ...links, tunnels, unreachableWorkers };
}

type Peers = { readonly transport: TlsTransport; readonly snapshotLink: TlsSnapshotLink };

/** The node's gRPC port. It and the peer connections follow certificate rotations. */
export function serverFor(
  { transport, snapshotLink }: Peers,
  tls: HeldCertificates,
  timers: Timers,
): GrpcServer {
  const interceptor = limitRequests(memoryBytes(), () => performance.now());
  const server = new GrpcServer({ tls, timers, interceptor });
  server.serve(RAFT_PROTOCOL, (socket) => transport.accept(socket));
  server.serve(SNAPSHOT_PROTOCOL, (socket) => snapshotLink.accept(socket));
  tls.listen(() => {
    for (const endpoint of [transport, snapshotLink, server]) endpoint.renew();
  });
  return server;
}

export function holdCertificates(
  node: {
    readonly identity: { readonly nodeId: NodeId };
    readonly directory: string;
    readonly rpcAddress: string;
    readonly tls: TlsIdentity;
  },
  clock: Clock,
): HeldCertificates {
  const { host } = splitAddress(node.rpcAddress);
  const directory = certificateDirectory(node.directory);
  return new HeldCertificates(node.tls, { ...node.identity, directory, hosts: [host], clock });
}
