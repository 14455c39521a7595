import { nlError } from "../../model/error-code.ts";
import { overloaded } from "../pipeline/errors.ts";
import { Gate } from "../pipeline/gate.ts";
import { raiseHeaderLimit } from "./header-limits.ts";
import { problemResponse } from "./problem.ts";
import type { WebApp } from "./web-app.ts";

export type LoopbackListener = {
  /** `http://127.0.0.1:PORT` */
  readonly address: string;
  stop(): void;
};

const HOST = "127.0.0.1";
const PORT_STEP = 100;
/** The start of the ephemeral port range, where an outgoing connection could take any port. */
const EPHEMERAL_PORTS_FROM = 32_768;
const ANY_PORT = 0;

const REQUESTS_MAX = 4_000;
/** A wait for a job is answered after 30 s. */
const SILENCE_SECONDS_MAX = 45;

/**
 * Plain HTTP for programs and browsers on this machine. If the port is in use, it tries the next:
 * no other node depends on the port number. Returns null if no port is free.
 */
export function listenOnLoopback(
  port: number,
  loadApp: () => Promise<WebApp>,
): LoopbackListener | null {
  raiseHeaderLimit();
  for (const candidate of candidates(port)) {
    const server = tryServe(candidate, loadApp);
    if (server === null) continue;
    return { address: `http://${HOST}:${server.port}`, stop: () => void server.stop(true) };
  }
  return null;
}

function* candidates(first: number): Generator<number> {
  for (let port = first; port < EPHEMERAL_PORTS_FROM && port > ANY_PORT; port += PORT_STEP)
    yield port;
  yield ANY_PORT;
}

function tryServe(port: number, loadApp: () => Promise<WebApp>) {
  const gate = new Gate(REQUESTS_MAX);
  try {
    return Bun.serve({
      port,
      hostname: HOST,
      development: false,
      idleTimeout: SILENCE_SECONDS_MAX,
      // Set explicitly: outside development mode, Bun would share the port with another cluster.
      reusePort: false,
      maxRequestBodySize: Number.MAX_SAFE_INTEGER,
      async fetch(request, server) {
        const leave = gate.enter();
        if (leave === null) return problemResponse(overloaded());
        try {
          const app = await loadApp();
          const lastsLong = () => server.timeout(request, 0);
          // Bun offers no other way to close one connection.
          const cutOff = () => server.timeout(request, 1);
          return await app(request, { onLoopback: true, identified: () => {}, lastsLong, cutOff });
        } finally {
          leave();
        }
      },
      error: () =>
        problemResponse(nlError("internal", "the request failed with an internal error")),
    });
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "EADDRINUSE") return null;
    throw error;
  }
}
