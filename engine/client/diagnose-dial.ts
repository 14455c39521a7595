import { connect, type TLSSocket } from "node:tls";
import { type NlError, nlError } from "../model/error-code.ts";
import { unreachable } from "./call-error.ts";
import { CLUSTER_SERVER_NAME } from "./cluster-server-name.ts";
import { outOfTime } from "./out-of-time.ts";

/** PEM texts: who this client is, and whom it trusts. */
export type Credentials = { readonly ca: string; readonly cert: string; readonly key: string };

const LIMIT_MILLIS = 2_000;
/** A handshake of somebody else has ended by then. */
const TURNED_AWAY_MILLIS = 200;

/**
 * Why no connection comes about: gRPC does not say whether nobody listens, or whether one side does
 * not accept the other's certificate. So the handshake is made once more, alone.
 */
export async function diagnoseDial(
  addresses: readonly string[],
  credentials: Credentials,
): Promise<NlError> {
  const faults = await Promise.all(addresses.map((address) => dial(address, credentials)));
  const rejection = faults.find((fault) => fault.kind === "refused");
  if (rejection !== undefined) return rejection.error;
  const others = faults.filter((fault) => fault.kind !== "refused");
  const closed = others.find(({ kind }) => kind === "turned-away");
  if (closed === undefined) return unreachable(addresses, others.at(-1)?.why ?? "");
  const hint = "too many come at the same time, or there is no node behind that address";
  return nlError("overloaded", closed.why, hint, TURNED_AWAY_MILLIS);
}

/**
 * `refused`: by the other side, or by us, because of a certificate. `turned-away`: somebody is there
 * and takes others: a node lets only so many make a connection at the same time.
 */
type Fault =
  | { readonly kind: "refused"; readonly error: NlError }
  | { readonly kind: "turned-away" | "no-answer"; readonly why: string };

const distrust = (why: string): NlError =>
  nlError("unauthenticated", why, "name files of this cluster with --ca-cert, --cert and --key");

function dial(address: string, credentials: Credentials): Promise<Fault> {
  const colon = address.lastIndexOf(":");
  const socket = connect({
    ...credentials,
    host: address.slice(0, colon).replace(/^\[|\]$/g, ""),
    port: Number(address.slice(colon + 1)),
    servername: CLUSTER_SERVER_NAME,
    ALPNProtocols: ["h2"],
    timeout: LIMIT_MILLIS,
  });
  return fateOf(socket, address).finally(() => socket.destroy());
}

function fateOf(socket: TLSSocket, address: string): Promise<Fault> {
  let isSecure = false;
  return new Promise((resolve) => {
    const noAnswer = (why: string) => resolve({ kind: "no-answer", why });
    const turnedAway = () =>
      resolve({ kind: "turned-away", why: `${address} takes no new connections at the moment` });
    const limit = setTimeout(() => noAnswer("it does not answer"), LIMIT_MILLIS);
    socket.once("close", () => clearTimeout(limit));
    socket.once("secureConnect", () => {
      isSecure = true;
    });
    socket.once("error", (error: NodeJS.ErrnoException) => {
      // The system's own errors have a call that failed; those of TLS are about a certificate.
      if (error.syscall !== undefined) return noAnswer(error.message);
      const why = `this client does not trust the certificate of ${address}: ${error.message}`;
      resolve({ kind: "refused", error: outOfTime(address, error) ?? distrust(why) });
    });
    // The first thing a node says once it has accepted a client's certificate.
    socket.once("data", turnedAway);
    socket.once("end", () => {
      if (!isSecure) return turnedAway();
      const why = `${address} does not accept this client's certificate: made by another CA, or expired`;
      resolve({ kind: "refused", error: distrust(why) });
    });
  });
}
