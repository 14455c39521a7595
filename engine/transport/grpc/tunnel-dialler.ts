import { createSecureContext, type SecureContext, type TLSSocket } from "node:tls";
import { backoffMillis } from "../../lib/time/backoff.ts";
import type { LinkedNode } from "../../platform/leader-link.ts";
import type { Random } from "../../platform/random.ts";
import type { Timers } from "../../platform/timers.ts";
import type { TlsIdentity } from "../../security/certificates/certificate-files.ts";
import { dialPeer } from "../dial-peer.ts";
import { TUNNEL_PROTOCOL } from "../frame-socket.ts";
import { secureOptions } from "../secure-options.ts";
import { TUNNEL_PING_MILLIS } from "./tunnels.ts";

/** The ping intervals without data after which a tunnel is dead. A local stall counts as one. */
const SILENT_INTERVALS_MAX = 3;
const REDIAL_BASE_MILLIS = 100;
/** Less than a server waits for a tunnel. */
const REDIAL_MILLIS_MAX = 3_000;

type Options = {
  readonly tls: TlsIdentity;
  readonly timers: Timers;
  readonly random: Random;
  /** Answers the server's calls on a new connection. */
  readonly serve: (socket: TLSSocket) => void;
  /**
   * While it is true, a closed tunnel stays closed. After a restart, all workers need a handshake for
   * their leases at once, and those of tunnels would more than double the server's work until then.
   */
  readonly isCutOff: () => boolean;
};

/** A worker node's end of its tunnels: keeps one connection open to every server (ADR-0057). */
export class TunnelDialler {
  readonly #options: Options;
  /** By name and address. */
  readonly #tunnels = new Map<string, DialledTunnel>();
  #context: SecureContext;
  #isStopped = false;

  constructor(options: Options) {
    this.#options = options;
    this.#context = createSecureContext(secureOptions(options.tls));
  }

  /** Dials the servers that are new, and disconnects from those that are no longer listed. */
  setServers(servers: readonly LinkedNode[]): void {
    if (this.#isStopped) return;
    const wanted = new Map(servers.map((server) => [`${server.nodeId} ${server.address}`, server]));
    for (const [key, tunnel] of this.#tunnels) {
      if (wanted.has(key)) continue;
      tunnel.stop()?.destroy();
      this.#tunnels.delete(key);
    }
    for (const [key, server] of wanted) {
      if (this.#tunnels.has(key)) continue;
      const dial = (): TLSSocket => dialPeer(server, TUNNEL_PROTOCOL, this.#context);
      this.#tunnels.set(key, new DialledTunnel(dial, this.#options));
    }
  }

  /** Opens tunnels with the new certificate. Each server then closes the old one, after its calls. */
  renew(): void {
    this.#context = createSecureContext(secureOptions(this.#options.tls));
    for (const tunnel of this.#tunnels.values()) tunnel.redial();
  }

  /** Open tunnels are left to the gRPC server, which lets their calls finish. */
  stop(): void {
    this.#isStopped = true;
    for (const tunnel of this.#tunnels.values()) tunnel.stop();
    this.#tunnels.clear();
  }
}

class DialledTunnel {
  readonly #dial: () => TLSSocket;
  readonly #options: Options;
  #socket: TLSSocket | null = null;
  #isServed = false;
  #failures = 0;
  #cancelRedial: () => void = () => {};

  constructor(dial: () => TLSSocket, options: Options) {
    this.#dial = dial;
    this.#options = options;
    this.redial();
  }

  redial(): void {
    this.stop();
    const socket = this.#dial();
    this.#socket = socket;
    this.#isServed = false;
    const onData = this.#watch(socket);
    socket.on("error", () => socket.destroy());
    socket.once("close", () => this.#onClose(socket));
    socket.once("secureConnect", () => {
      // TLS also succeeds without an agreed protocol, as with a proxy.
      if (socket.alpnProtocol !== TUNNEL_PROTOCOL) return void socket.destroy();
      this.#isServed = true;
      socket.setNoDelay(true);
      this.#options.serve(socket);
      socket.on("data", onData);
    });
  }

  /** Stops dialling, and returns the latest connection. */
  stop(): TLSSocket | null {
    const socket = this.#socket;
    this.#socket = null;
    this.#cancelRedial();
    if (!this.#isServed) socket?.destroy();
    return socket;
  }

  /** Closes a silent connection, because a NAT or a new address ends one without any notice. */
  #watch(socket: TLSSocket): () => void {
    const { timers } = this.#options;
    let silentIntervals = 0;
    const check = (): void => {
      // Only a tunnel that has lasted counts as a success, or a rejected one would redial at once.
      if (silentIntervals === 0 && this.#isServed) this.#failures = 0;
      silentIntervals += 1;
      if (silentIntervals > SILENT_INTERVALS_MAX) socket.destroy();
      else cancel = timers.after(TUNNEL_PING_MILLIS, check);
    };
    let cancel = timers.after(TUNNEL_PING_MILLIS, check);
    socket.once("close", () => cancel());
    return () => {
      silentIntervals = 0;
    };
  }

  #onClose(socket: TLSSocket): void {
    if (socket === this.#socket) this.#redialLater();
  }

  #redialLater(): void {
    const { timers, random, isCutOff } = this.#options;
    const delayMillis = backoffMillis({
      attempt: this.#failures,
      baseMillis: REDIAL_BASE_MILLIS,
      maxMillis: REDIAL_MILLIS_MAX,
      fraction: random.below(1 << 20) / (1 << 20),
    });
    this.#failures += 1;
    this.#cancelRedial = timers.after(delayMillis, () =>
      isCutOff() ? this.#redialLater() : this.redial(),
    );
  }
}
