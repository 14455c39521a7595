import { createHash, X509Certificate } from "node:crypto";
import { err, ok, type Result } from "../lib/result.ts";
import { fromFailure, type NlError, nlError } from "../model/error-code.ts";
import { type Answered, callHttps } from "./call-https.ts";
import { CLUSTER_SERVER_NAME } from "./cluster-server-name.ts";
import { outOfTime } from "./out-of-time.ts";

/** What a node sends to join; its private key stays where it is. */
export type JoinWish = {
  readonly tokenId: string;
  readonly secret: string;
  readonly requestPem: string;
  readonly name: string;
  readonly storeId: string;
  readonly rpcAddress: string;
  readonly httpAddress: string;
  readonly learner: boolean;
  readonly featureLevel: number;
  readonly version: string;
};

export type Joined = {
  readonly nodeId: string;
  readonly peerId: number;
  readonly role: string;
  readonly clusterId: string;
  readonly clusterName: string;
  readonly certificatePem: string;
  readonly caPem: string;
  /** Servers only. */
  readonly caKeyPem?: string;
  /** Of the cluster, for a node that only works; an older member does not say them. */
  readonly servers?: readonly { readonly nodeId: string; readonly rpcAddress: string }[];
};

/**
 * Asks a member to let this node in. The secret is sent only to who shows a certificate of the very
 * CA that the token names: the CA's certificate is fetched first, and compared.
 */
export async function joinCluster(
  address: string,
  caFingerprint: string,
  wish: JoinWish,
): Promise<Result<Joined, NlError>> {
  const ca = await call(address, { path: "/v1/ca", body: null, caPem: null });
  if (!ca.ok) return ca;
  const caPem = certificateWith(caFingerprint, ca.value.text);
  if (caPem === null) {
    return err(
      nlError(
        "unauthenticated",
        `${address} belongs to another cluster than the token: nothing was sent to it`,
        "check the address; the token names its cluster by the fingerprint of the CA",
      ),
    );
  }
  const joined = await call(address, { path: "/v1/join", body: JSON.stringify(wish), caPem });
  if (!joined.ok) return joined;
  const answer = parseAnswer(joined.value.text);
  if (joined.value.status !== 200) return err(refusalOf(answer));
  return isJoined(answer) ? ok(answer) : err(strange(address));
}

type Call = { readonly path: string; readonly body: string | null; readonly caPem: string | null };

async function call(address: string, asked: Call): Promise<Result<Answered, NlError>> {
  const { path, body, caPem } = asked;
  const isTrusted = caPem !== null;
  const trust = {
    servername: CLUSTER_SERVER_NAME,
    rejectUnauthorized: isTrusted,
    ...(isTrusted ? { ca: caPem } : {}),
  };
  const answer = await callHttps(address, { path, body, trust });
  return answer.ok ? answer : err(notReached(address, answer.error));
}

/**
 * The one that the fingerprint names; null: it is not there. Nothing else of the text may be trusted:
 * whoever answers can add an authority of their own.
 */
export const certificateWith = (fingerprint: string, pem: string): string | null =>
  pem
    .match(/-----BEGIN CERTIFICATE-----[^-]*-----END CERTIFICATE-----/g)
    ?.find((one) => fingerprintOf(one) === fingerprint) ?? null;

export function fingerprintOf(caPem: string): string {
  try {
    return createHash("sha256").update(new X509Certificate(caPem).raw).digest("base64url");
  } catch {
    return ""; // Whatever answers there is no member.
  }
}

export function parseAnswer(text: string): Readonly<Record<string, unknown>> {
  try {
    const parsed: unknown = JSON.parse(text);
    return typeof parsed === "object" && parsed !== null ? { ...parsed } : {};
  } catch {
    return {};
  }
}

function isJoined(answer: Readonly<Record<string, unknown>>): answer is Joined {
  const texts = ["nodeId", "role", "clusterId", "clusterName", "certificatePem", "caPem"];
  const hasKey = typeof answer["caKeyPem"] === "string" || answer["caKeyPem"] === undefined;
  const isNumbered = Number.isSafeInteger(answer["peerId"]);
  return hasKey && isNumbered && texts.every((name) => typeof answer[name] === "string");
}

export function refusalOf(answer: Readonly<Record<string, unknown>>): NlError {
  const { code, message, hint } = answer;
  if (typeof code !== "string" || typeof message !== "string") {
    return nlError("refused", "the cluster did not let this node in", "nl cluster status there");
  }
  return fromFailure({ code, message, hint: String(hint ?? ""), retryAfterMillis: 0 });
}

const strange = (address: string): NlError =>
  nlError("refused", `${address} gave an answer that this nl does not understand`, "same version?");

function notReached(address: string, cause: NodeJS.ErrnoException): NlError {
  const wrongClock = outOfTime(address, cause);
  if (wrongClock !== null) return wrongClock;
  const why = cause.code === "ECONNREFUSED" ? "nobody listens there" : cause.message;
  return nlError(
    "unreachable",
    `cannot join at ${address}: ${why}`,
    "name the web address of a running member (its gRPC port plus ten, as a rule) with --addr",
  );
}
