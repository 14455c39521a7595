import { X509Certificate } from "node:crypto";
import {
  createServer,
  type PeerCertificate,
  type TLSSocket,
  type Server as TlsServer,
} from "node:tls";
import {
  type ConnectionInjector,
  Server,
  ServerCredentials,
  type ServerInterceptor,
} from "@grpc/grpc-js";
import { err, ok, type Result } from "../../lib/result.ts";
import type { Timers } from "../../platform/timers.ts";
import { isTrusted, type TlsIdentity } from "../../security/certificates/certificate-files.ts";
import { HANDSHAKE_MILLIS, HandshakeGuard } from "../../security/handshake-guard.ts";
import {
  type NodeProtocol,
  RAFT_PROTOCOL,
  SNAPSHOT_PROTOCOL,
  TUNNEL_PROTOCOL,
} from "../frame-socket.ts";
import { gatherWrites } from "../gather-writes.ts";
import { secureOptions } from "../secure-options.ts";
import { closeWhenSilent, NEVER_MILLIS } from "./silence-watch.ts";
import { widenFastSessions } from "./widen-fast-sessions.ts";

/**
 * The largest request of any method: a batch submit of 4 MiB in the envelope of a forwarded call.
 * Each service measures its own, smaller or equal, before it decodes.
 */
const RECEIVE_BYTES_MAX = (4 * 1024 + 64) * 1024;
/** Clients manage their own connections; this only closes those of clients that vanished. */
const KEEPALIVE_MILLIS = 15_000;
const SILENCE_MILLIS = 40_000;

/** A grace period, because one of the callers may have requested the change that excludes it. */
const LAST_ANSWER_MILLIS = 1_000;

export type ListenError =
  | { readonly kind: "port-in-use"; readonly host: string; readonly port: number }
  | { readonly kind: "not-listening"; readonly address: string; readonly detail: string };

/**
 * A node's single port. TLS terminates in our own listener, so that only callers with a certificate
 * from the cluster's CA reach gRPC or Raft, and pending handshakes are limited in number and time.
 */
export class GrpcServer {
  /** Services are added here, before `listen`. */
  readonly server: Server;
  readonly #timers: Timers;
  readonly #tls: TlsIdentity;
  readonly #handshakeMillis: number;
  readonly #listeners: { readonly listener: TlsServer; readonly guard: HandshakeGuard }[] = [];
  readonly #dialled = new Set<TLSSocket>();
  readonly #injector: ConnectionInjector;
  /** Handlers for node-to-node protocols other than gRPC, by ALPN name. */
  readonly #accept = new Map<string, (socket: TLSSocket) => void>();
  #onDrained: (() => void) | null = null;

  constructor(options: {
    readonly tls: TlsIdentity;
    readonly timers: Timers;
    /** How long a TLS handshake may take; 5 s when not given. */
    readonly handshakeMillis?: number;
    readonly interceptor?: ServerInterceptor;
  }) {
    this.#timers = options.timers;
    this.#tls = options.tls;
    this.#handshakeMillis = options.handshakeMillis ?? HANDSHAKE_MILLIS;
    this.server = new Server({
      "grpc.max_receive_message_length": RECEIVE_BYTES_MAX,
      "grpc.keepalive_time_ms": KEEPALIVE_MILLIS,
      "grpc.keepalive_timeout_ms": NEVER_MILLIS,
      "grpc.enable_channelz": 0,
      interceptors: options.interceptor === undefined ? [] : [options.interceptor],
    });
    widenFastSessions();
    // TLS is done by then: the injected sockets are already encrypted and identified.
    this.#injector = this.server.createConnectionInjector(ServerCredentials.createInsecure());
  }

  /**
   * Applies a new certificate or CA list. Existing connections stay open, except that those of
   * callers no longer trusted are closed soon, after their pending responses.
   */
  renew(): void {
    for (const { listener } of this.#listeners) listener.setSecureContext(secureOptions(this.#tls));
    const { caPem } = this.#tls;
    const isForgotten = (socket: TLSSocket): boolean => {
      // Despite its type, this is null for a connection that is closing.
      const raw = (socket.getPeerCertificate() as PeerCertificate | null)?.raw;
      if (raw === undefined) return false;
      const certificate = new X509Certificate(raw);
      // A later change may have added the caller's CA in the meantime.
      return !isTrusted(certificate, caPem) && !isTrusted(certificate, this.#tls.caPem);
    };
    this.#timers.after(LAST_ANSWER_MILLIS, () => this.#endAll(isForgotten));
  }

  /** Registers the handler for node connections that use `protocol`. Call it before `listen`. */
  serve(protocol: NodeProtocol, accept: (socket: TLSSocket) => void): void {
    this.#accept.set(protocol, accept);
  }

  /** Serves gRPC on a connection that this node opened, to the node that TLS has verified. */
  serveDialled(socket: TLSSocket): void {
    this.#dialled.add(socket);
    socket.once("close", () => {
      this.#dialled.delete(socket);
      this.#checkDrained();
    });
    this.#inject(socket);
  }

  /** Returns the port; port 0 takes a free one. Each call adds an address. */
  listen(address: {
    readonly host: string;
    readonly port: number;
  }): Promise<Result<number, ListenError>> {
    const { host, port } = address;
    const listener = createServer({
      ...secureOptions(this.#tls),
      requestCert: true,
      rejectUnauthorized: true,
      ALPNProtocols: [RAFT_PROTOCOL, SNAPSHOT_PROTOCOL, TUNNEL_PROTOCOL, "h2"],
      handshakeTimeout: this.#handshakeMillis,
    });
    const guard = new HandshakeGuard(listener, {
      onSecure: (socket) => this.#onSecure(socket),
      onClosed: () => this.#checkDrained(),
    });
    this.#listeners.push({ listener, guard });
    const { promise, resolve } = Promise.withResolvers<Result<number, ListenError>>();
    // Keep the handler: a later error, such as too many open files, must not end the process.
    listener.on("error", (error: NodeJS.ErrnoException) => {
      const detail = { address: `${host}:${port}`, detail: error.message };
      const isTaken = error.code === "EADDRINUSE";
      resolve(
        err(isTaken ? { kind: "port-in-use", host, port } : { kind: "not-listening", ...detail }),
      );
    });
    listener.listen(port, host, () => {
      const bound = listener.address();
      resolve(ok(typeof bound === "object" && bound !== null ? bound.port : port));
    });
    return promise;
  }

  /** Lets calls in progress finish for at most `timeoutMillis`, then aborts them. */
  stop(timeoutMillis: number): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    const finish = () => {
      cancel();
      this.#onDrained = null;
      this.server.forceShutdown();
      this.#endAll(() => true);
      resolve();
    };
    const cancel = this.#timers.after(timeoutMillis, finish);
    // The callback of `tryShutdown` does not wait for injected connections: we count sockets.
    this.#onDrained = finish;
    for (const { listener, guard } of this.#listeners) {
      listener.close();
      guard.endUnfinished();
    }
    this.server.tryShutdown(() => this.#checkDrained());
    return promise;
  }

  #endAll(matches: (socket: TLSSocket) => boolean): void {
    for (const { guard } of this.#listeners) guard.endAll(matches);
    for (const socket of this.#dialled) if (matches(socket)) socket.destroy();
  }

  #checkDrained(): void {
    if (this.#dialled.size > 0) return;
    if (this.#listeners.every(({ guard }) => guard.openCount === 0)) this.#onDrained?.();
  }

  #onSecure(socket: TLSSocket): void {
    // The listener already rejects other callers, but do not depend on a single option for this.
    const accept = this.#accept.get(socket.alpnProtocol || "");
    if (!socket.authorized) socket.destroy();
    else if (accept !== undefined) accept(socket);
    else if (socket.alpnProtocol !== "h2") socket.destroy();
    else this.#inject(socket);
  }

  #inject(socket: TLSSocket): void {
    closeWhenSilent(socket, this.#timers, SILENCE_MILLIS);
    this.#injector.injectConnection(gatherWrites(rememberCertificate(socket), this.#timers));
  }
}

/**
 * Caches the peer certificate per connection; extracting it on every call took an eighth of a busy
 * leader's time. It cannot change, because neither TLS 1.3 nor HTTP/2 allows renegotiation.
 * Only its bytes are read, and converting the other fields would delay every handshake.
 */
function rememberCertificate(socket: TLSSocket): TLSSocket {
  const certificate = { raw: socket.getPeerX509Certificate()?.raw };
  const value = (): typeof certificate => certificate;
  return Object.defineProperty(socket, "getPeerCertificate", { value, configurable: true });
}
