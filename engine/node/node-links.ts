import { type ChannelCredentials, credentials } from "@grpc/grpc-js";
import type { NodeId } from "../model/ids.ts";
import type { Clock } from "../platform/clock.ts";
import type { Timers } from "../platform/timers.ts";
import {
  certificateDirectory,
  type TlsIdentity,
} from "../security/certificates/certificate-files.ts";
import { HeldCertificates } from "../security/certificates/held-certificates.ts";
import { RAFT_PROTOCOL, SNAPSHOT_PROTOCOL } from "../transport/frame-socket.ts";
import { GrpcBlobLink } from "../transport/grpc/grpc-blob-link.ts";
import { GrpcLeaderLink } from "../transport/grpc/grpc-leader-link.ts";
import { GrpcOutputLink } from "../transport/grpc/grpc-output-link.ts";
import { GrpcServer } from "../transport/grpc/grpc-server.ts";
import type { TlsSnapshotLink } from "../transport/snapshots/tls-snapshot-link.ts";
import type { TlsTransport } from "../transport/tls-transport.ts";
import { splitAddress } from "./node-addresses.ts";

/** Connects a node's certificates to the links and listeners that present them. */

export type Links = {
  readonly leader: GrpcLeaderLink;
  readonly output: GrpcOutputLink;
  readonly blobs: GrpcBlobLink;
};

/** Links to other nodes, which use this node's current certificate. */
export function linksOf(nodeId: NodeId, tls: HeldCertificates, clock: Clock): Links {
  const links = {
    leader: new GrpcLeaderLink({ nodeId, credentials: channelOf(tls), clock }),
    output: new GrpcOutputLink({ credentials: channelOf(tls) }),
    blobs: new GrpcBlobLink({ credentials: channelOf(tls) }),
  };
  tls.listen(() => {
    const renewed = channelOf(tls);
    for (const link of Object.values(links)) link.renew(renewed);
  });
  return links;
}

export const channelOf = ({ caPem, keyPem, certificatePem }: TlsIdentity): ChannelCredentials =>
  credentials.createSsl(Buffer.from(caPem), Buffer.from(keyPem), Buffer.from(certificatePem));

type Peers = { readonly transport: TlsTransport; readonly snapshotLink: TlsSnapshotLink };

/** The node's gRPC port. It and the peer connections follow certificate rotations. */
export function serverFor(
  { transport, snapshotLink }: Peers,
  tls: HeldCertificates,
  timers: Timers,
): GrpcServer {
  const server = new GrpcServer({ tls, timers });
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
