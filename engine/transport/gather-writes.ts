import type { TLSSocket } from "node:tls";
import type { Timers } from "../platform/timers.ts";

/** Flush at this size without waiting for the end of the turn. */
const GATHERED_BYTES_MAX = 64 * 1024;

/**
 * Wraps `socket` so that all writes of one event-loop turn are flushed together at its end. HTTP/2
 * writes each response separately, costing a TLS record and a system call: a fifth of a server's
 * time under many small calls, and as much for its clients.
 *
 * The wrapper hides the native handle that the runtime's HTTP/2 uses to bypass `write`. It remains
 * a `TLSSocket` instance, because gRPC reads the peer certificate only from those.
 */
export function gatherWrites(socket: TLSSocket, timers: Timers): TLSSocket {
  const gathered = new GatheredWrites(socket, timers);
  const instead = new Map<string | symbol, unknown>([
    ["_handle", undefined],
    ["write", gathered.write],
    ["end", gathered.before("end")],
    ["destroy", gathered.before("destroy")],
    ["destroySoon", gathered.before("destroySoon")],
  ]);
  return new Proxy(socket, {
    get(target, name) {
      if (instead.has(name)) return instead.get(name);
      const value: unknown = Reflect.get(target, name, target);
      return typeof value === "function" ? value.bind(target) : value;
    },
  });
}

type WriteArguments = Parameters<TLSSocket["write"]>;

class GatheredWrites {
  readonly #socket: TLSSocket;
  readonly #timers: Timers;
  #parts: Uint8Array[] = [];
  #bytes = 0;

  constructor(socket: TLSSocket, timers: Timers) {
    this.#socket = socket;
    this.#timers = timers;
  }

  /** As for any stream, false means wait for "drain". */
  readonly write = (...[chunk, ...rest]: WriteArguments): boolean => {
    if (typeof chunk === "string" || rest.length > 0) {
      this.#flush();
      return this.#socket.write(chunk, ...rest);
    }
    if (this.#parts.length === 0) this.#timers.soon(() => this.#flush());
    this.#parts.push(chunk);
    this.#bytes += chunk.length;
    if (this.#bytes >= GATHERED_BYTES_MAX) this.#flush();
    return !this.#socket.writableNeedDrain;
  };

  /** Wraps the named method so that it flushes pending writes first. */
  before(name: "end" | "destroy" | "destroySoon"): (...rest: readonly unknown[]) => unknown {
    return (...rest) => {
      this.#flush();
      return Reflect.apply(this.#socket[name], this.#socket, rest);
    };
  }

  #flush(): void {
    const parts = this.#parts;
    const [first] = parts;
    this.#parts = [];
    this.#bytes = 0;
    if (first === undefined || this.#socket.destroyed) return;
    this.#socket.write(parts.length === 1 ? first : Buffer.concat(parts));
  }
}
