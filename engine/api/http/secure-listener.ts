import {
  createServer as createHttpServer,
  type Server as HttpServer,
  type IncomingMessage,
  type ServerResponse,
} from "node:http";
import { createServer, type SecureContext, type TLSSocket } from "node:tls";
import { ok, type Result } from "../../lib/result.ts";
import { failWith, type NlError } from "../../model/error-code.ts";
import type { IssuerSettings } from "../../model/node/issuer-settings.ts";
import type { OwnCertificate } from "../../security/certificates/own-certificate.ts";
import { isServerNameOfCluster } from "../../security/certificates/server-name.ts";
import { HANDSHAKE_MILLIS, HandshakeGuard } from "../../security/handshake-guard.ts";
import { HandshakeLimits } from "../../security/handshake-limits.ts";
import { neededClaims } from "../../security/tokens/issuer-claims.ts";
import { raiseHeaderLimit } from "./header-limits.ts";
import { ANSWER_MILLIS, type JoinReply, Joins, type JoinsOptions } from "./joins.ts";
import { serveIncoming } from "./serve-incoming.ts";
import type { WebApp } from "./web-app.ts";

export type SecureListenerOptions = JoinsOptions & {
  readonly loadApp: () => Promise<WebApp>;
  /** Served for any server name (SNI) other than the cluster's own; null if none is configured. */
  readonly ownCertificate: OwnCertificate | null;
  /** The OpenID Connect issuers, for `nl login`. */
  readonly issuers: () => readonly IssuerSettings[];
  /** How long a TLS handshake may take; 5 s when not given. */
  readonly handshakeMillis?: number;
  /** How long a connection may stay unauthenticated; 20 s by default. */
  readonly connectionMillis?: number;
};

export type SecureListener = {
  readonly port: number;
  /** Call after the node's certificate changes, so that new connections get the new one. */
  renew(): void;
  stop(): void;
};

/** A total limit, so that a slow client cannot hold a connection slot forever. */
const CONNECTION_MILLIS = ANSWER_MILLIS + 10_000;

/**
 * The HTTPS listener for other machines. Nodes join here before they have a certificate: it serves
 * the CA certificate to anyone, and issues a node certificate in exchange for a join token. All
 * other requests go to the web app, which authenticates them.
 */
export function listenSecurely(
  address: { readonly host: string; readonly port: number },
  options: SecureListenerOptions,
): Promise<Result<SecureListener, NlError>> {
  const tlsOptions = () => {
    const { certificatePem: cert, keyPem: key } = options.tls;
    return { cert, key, minVersion: "TLSv1.2" as const };
  };
  const connections = new Connections(options.connectionMillis ?? CONNECTION_MILLIS);
  raiseHeaderLimit();
  // By default, a request must arrive within five minutes, which an upload on a slow link does not.
  const http = createHttpServer({ requestTimeout: 0 }, answering(options, connections));
  const listener = createServer({
    ...tlsOptions(),
    ...(options.ownCertificate === null ? {} : { SNICallback: choosing(options.ownCertificate) }),
    handshakeTimeout: options.handshakeMillis ?? HANDSHAKE_MILLIS,
  });
  const onSecure = (socket: TLSSocket) => connections.serve(socket, http);
  const guard = new HandshakeGuard(listener, { onSecure, onClosed: () => {} });
  const stop = (): void => {
    listener.close();
    guard.endAll();
  };
  const { promise, resolve } = Promise.withResolvers<Result<SecureListener, NlError>>();
  // Keep this handler: a later error, such as too many open files, must not crash the process.
  listener.on("error", (cause) => {
    const where = `${address.host}:${address.port}`;
    resolve(failWith("refused", `cannot accept join requests on ${where}: ${cause.message}`));
  });
  listener.listen(address.port, address.host, () => {
    const bound = listener.address();
    const port = typeof bound === "object" && bound !== null ? bound.port : address.port;
    resolve(ok({ port, renew: () => listener.setSecureContext(tlsOptions()), stop }));
  });
  return promise;
}

/** Joining nodes and nl clients trust only the cluster's CA, and request its server names. */
function choosing(own: OwnCertificate) {
  return (name: string, choose: (error: Error | null, context?: SecureContext) => void): void => {
    if (isServerNameOfCluster(name)) {
      choose(null);
      return;
    }
    own.context().then(
      (context) => choose(null, context ?? undefined),
      (cause: Error) => choose(cause),
    );
  };
}

type Connection = { readonly leave: () => void; cancelEnd: () => void };

/**
 * Limits unauthenticated connections, per address and in total, to the number of concurrent
 * handshakes, and times them out. An authenticated connection stays open while it is in use.
 */
class Connections {
  readonly #limits = new HandshakeLimits();
  readonly #lifeMillis: number;
  readonly #open = new WeakMap<object, Connection>();

  constructor(lifeMillis: number) {
    this.#lifeMillis = lifeMillis;
  }

  serve(socket: TLSSocket, http: HttpServer): void {
    const address = socket.remoteAddress ?? "";
    if (!this.#limits.begin(address)) {
      socket.destroy();
      return;
    }
    let isCounted = true;
    const leave = (): void => {
      if (isCounted) this.#limits.end(address);
      isCounted = false;
    };
    this.#open.set(socket, { leave, cancelEnd: () => {} });
    this.expire(socket);
    socket.once("close", () => {
      this.#open.get(socket)?.cancelEnd();
      leave();
    });
    http.emit("connection", socket);
  }

  /** An authenticated request is in progress: its response has no time limit. */
  keep(socket: object): void {
    const connection = this.#open.get(socket);
    connection?.cancelEnd();
    connection?.leave();
  }

  /** No authenticated request is in progress. */
  expire(socket: { destroy(): void }): void {
    const connection = this.#open.get(socket);
    if (connection === undefined) return;
    connection.cancelEnd();
    const ending = setTimeout(() => socket.destroy(), this.#lifeMillis);
    connection.cancelEnd = () => clearTimeout(ending);
  }
}

function answering(options: SecureListenerOptions, connections: Connections) {
  const joins = new Joins(options);
  const { loadApp, tls } = options;
  return async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    if (request.url === "/v1/ca") {
      return end(response, { status: 200, type: "application/x-pem-file", text: tls.caPem });
    }
    if (request.url === "/v1/issuer" && options.issuers().length > 0) {
      const text = JSON.stringify(describeIssuers(options.issuers()));
      return end(response, { status: 200, type: "application/json", text });
    }
    if (request.url === "/v1/join") return end(response, await joins.answer(request));
    const { socket } = request;
    const identified = () => connections.keep(socket);
    const arrival = { onLoopback: false, identified, lastsLong: () => {}, loadApp };
    try {
      await serveIncoming(request, response, arrival);
      connections.expire(socket);
    } catch {
      // The client must not mistake a partial response for a complete one.
      socket.destroy();
    }
  };
}

/** The default, whose fields are also at the top level, is the one without a prefix, or the first. */
function describeIssuers(settings: readonly IssuerSettings[]): object {
  const issuers = settings.map((one) => {
    const { url: issuer, audience, prefix } = one;
    return { issuer, audience, prefix, claims: neededClaims(one) };
  });
  return { ...(issuers.find(({ prefix }) => prefix === "") ?? issuers[0]), issuers };
}

function end(response: ServerResponse, { status, type, text }: JoinReply): void {
  response.writeHead(status, { "content-type": type, connection: "close" });
  response.end(text);
}
