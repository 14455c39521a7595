import { connect, type TLSSocket } from "node:tls";
import { splitAddress } from "../lib/network/host-of.ts";
import { type NlError, nlError } from "../model/error-code.ts";
import { unreachable } from "./call-error.ts";
import { CLUSTER_SERVER_NAME } from "./cluster-server-name.ts";
import { outOfTime } from "./out-of-time.ts";

/** The client's certificate and key, and the CA that it trusts, in PEM format. */
export type Credentials = { readonly ca: string; readonly cert: string; readonly key: string };

const LIMIT_MILLIS = 2_000;
/** Long enough for another client's handshake to finish. */
const REJECTION_WAIT_MILLIS = 200;

/**
 * Finds out why connecting fails by repeating the TLS handshake directly. gRPC does not distinguish
 * a closed port from a rejected certificate.
 */
export async function diagnoseDial(
  addresses: readonly string[],
  credentials: Credentials,
): Promise<NlError> {
  const failures = await Promise.all(addresses.map((address) => dial(address, credentials)));
  const rejection = failures.find((failure) => failure.kind === "untrusted");
  if (rejection !== undefined) return rejection.error;
  const others = failures.filter((failure) => failure.kind !== "untrusted");
  const closed = others.find(({ kind }) => kind === "turned-away");
  if (closed === undefined) return unreachable(addresses, others.at(-1)?.why ?? "");
  const hint = "too many clients are connecting at once, or the address is not an nl node";
  return nlError("overloaded", closed.why, hint, REJECTION_WAIT_MILLIS);
}

/**
 * `untrusted`: one side rejected the other's certificate. `turned-away`: the node is running but has
 * reached its limit of concurrent handshakes.
 */
type DialFailure =
  | { readonly kind: "untrusted"; readonly error: NlError }
  | { readonly kind: "turned-away" | "no-answer"; readonly why: string };

const distrust = (why: string): NlError =>
  nlError("unauthenticated", why, "specify this cluster's files with --ca-cert, --cert and --key");

function dial(address: string, credentials: Credentials): Promise<DialFailure> {
  const socket = connect({
    ...credentials,
    ...splitAddress(address),
    servername: CLUSTER_SERVER_NAME,
    ALPNProtocols: ["h2"],
    timeout: LIMIT_MILLIS,
  });
  return awaitRejection(socket, address).finally(() => socket.destroy());
}

function awaitRejection(socket: TLSSocket, address: string): Promise<DialFailure> {
  let isSecure = false;
  return new Promise((resolve) => {
    const noAnswer = (why: string) => resolve({ kind: "no-answer", why });
    const rejected = () =>
      resolve({ kind: "turned-away", why: `${address} is not accepting new connections` });
    const limit = setTimeout(() => noAnswer("the connection timed out"), LIMIT_MILLIS);
    socket.once("close", () => clearTimeout(limit));
    socket.once("secureConnect", () => {
      isSecure = true;
    });
    socket.once("error", (error: NodeJS.ErrnoException) => {
      // System errors name the failed syscall; TLS errors are about a certificate.
      if (error.syscall !== undefined) return noAnswer(error.message);
      const why = `this client does not trust the certificate of ${address}: ${error.message}`;
      resolve({ kind: "untrusted", error: outOfTime(address, error) ?? distrust(why) });
    });
    // A node sends data only after it has accepted the client's certificate.
    socket.once("data", rejected);
    socket.once("end", () => {
      if (!isSecure) return rejected();
      const why = `${address} rejected this client's certificate: it has expired or was issued by another CA`;
      resolve({ kind: "untrusted", error: distrust(why) });
    });
  });
}
