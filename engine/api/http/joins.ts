import type { IncomingMessage } from "node:http";
import { ClusterService, JoinRequest, JoinResponse } from "../../../proto/gen/nl/v1/cluster.ts";
import { hostOf } from "../../lib/network/host-of.ts";
import { err, ok } from "../../lib/result.ts";
import { ERROR_CODES, failWith, type NlError, nlError } from "../../model/error-code.ts";
import type { NodeId } from "../../model/ids.ts";
import type { Clock } from "../../platform/clock.ts";
import type { Logger } from "../../platform/logger.ts";
import { certificatesIn, type TlsIdentity } from "../../security/certificates/certificate-files.ts";
import { certifyNode, readRequest } from "../../security/certificates/certificates.ts";
import type { LoadAuthorities } from "../../security/certificates/held-certificates.ts";
import { bindingOf } from "../../security/personal-binding.ts";
import { hashJoinSecret } from "../../security/tokens/join-token.ts";
import type { Api } from "../pipeline/api.ts";
import { nodeCaller } from "../pipeline/caller.ts";
import { Gate } from "../pipeline/gate.ts";

export type JoinsOptions = {
  readonly api: Pick<Api, "call">;
  readonly nodeId: NodeId;
  /** The CAs with their private keys, which every server holds. */
  readonly authorities: LoadAuthorities;
  readonly tls: TlsIdentity;
  readonly clock: Clock;
  readonly logger: Logger;
};

/** The fields that a joining node supplies; the cluster decides everything else. */
type JoinFields = {
  readonly tokenId: string;
  readonly secret: string;
  readonly requestPem: string;
} & Omit<JoinRequest, "tokenId" | "secretHash">;

const BODY_BYTES_MAX = 16 * 1024;
const AT_A_TIME_MAX = 8;
/** Join requests per second from one address. */
const PER_SECOND_MAX = 20;
export const ANSWER_MILLIS = 10_000;
/** Limits how much of an unauthenticated token id is logged. */
const TOKEN_ID_LOGGED_MAX = 16;

export type JoinReply = { readonly status: number; readonly type: string; readonly text: string };

/** Issues a node certificate to a caller that presents a valid join token. */
export class Joins {
  readonly #options: JoinsOptions;
  readonly #gate = new Gate(AT_A_TIME_MAX);
  /**
   * Requests in this second, by address, so that one client guessing tokens cannot block others.
   */
  readonly #counts = new Map<string, number>();
  #second = 0;

  constructor(options: JoinsOptions) {
    this.#options = options;
  }

  async answer(request: IncomingMessage): Promise<JoinReply> {
    try {
      return await this.#answer(request);
    } catch {
      return failed(nlError("internal", "the request failed with an internal error"));
    }
  }

  async #answer(request: IncomingMessage): Promise<JoinReply> {
    // Read the body before taking a slot, so that a slow client cannot block others.
    const fields = readJoinFields(await readJson(request));
    if (fields === null) return failed(MALFORMED);
    const isTooFast = this.#isTooFast(request.socket.remoteAddress ?? "");
    const leave = isTooFast ? null : this.#gate.enter();
    if (leave === null) return failed(nlError("overloaded", "too many join requests", "", 1_000));
    try {
      const joined = await this.#join(fields);
      return joined.ok ? json(200, joined.value) : failed(joined.error);
    } finally {
      leave();
    }
  }

  #isTooFast(address: string): boolean {
    const second = Math.floor(this.#options.clock.monotonicMillis() / 1_000);
    if (second !== this.#second) this.#counts.clear();
    this.#second = second;
    const count = (this.#counts.get(address) ?? 0) + 1;
    this.#counts.set(address, count);
    return count > PER_SECOND_MAX;
  }

  async #join(fields: JoinFields) {
    const { api, nodeId, clock, logger, tls } = this.#options;
    const authorities = await this.#options.authorities();
    // Use the CA that issued the other nodes' certificates: all clients trust it.
    const [firstCa] = certificatesIn(tls.caPem);
    const authority = authorities.ok
      ? authorities.value.find(({ certificatePem }) => certificatePem === firstCa)
      : undefined;
    if (!authorities.ok || authority === undefined) {
      const why = authorities.ok ? "the CA's private key is missing" : authorities.error.kind;
      const sentence = `node ${nodeId} cannot issue certificates: ${why}`;
      return failWith("refused", sentence, "join through another server");
    }
    const { secret, requestPem, ...node } = fields;
    // Checked first, because an admission uses up the token.
    if (!(await readRequest(requestPem)).ok) return err(MALFORMED);
    const call = JoinRequest.encode({ ...node, secretHash: hashJoinSecret(secret) }).finish();
    const caller = nodeCaller(nodeId, clock.monotonicMillis() + ANSWER_MILLIS, null);
    const answer = await api.call(ClusterService.join.path, caller, Buffer.from(call));
    if (!answer.ok) {
      logger.log("warn", "join request rejected", {
        token: fields.tokenId.slice(0, TOKEN_ID_LOGGED_MAX),
        why: answer.error.message,
      });
      return answer;
    }
    const joined = JoinResponse.decode(answer.value);
    const certificate = await certifyNode(authority, {
      nodeId: joined.nodeId as NodeId,
      isWorker: joined.role === "worker",
      personal: bindingOf({ owner: joined.owner, storeId: fields.storeId }),
      addresses: [hostOf(fields.rpcAddress)],
      now: clock.now(),
      requestPem,
    });
    if (!certificate.ok) return err(MALFORMED);
    logger.log("info", "join request accepted", {
      node: joined.nodeId,
      address: fields.rpcAddress,
    });
    const caPem = authorities.value.map((one) => one.certificatePem).join("");
    const caKeyPem = authorities.value.map((one) => one.keyPem).join("");
    // The CA's private key can issue certificates for any node or user, so workers never get it.
    const key = joined.role === "server" ? { caKeyPem } : {};
    return ok({ ...joined, certificatePem: certificate.value, caPem, ...key });
  }
}

const MALFORMED = nlError(
  "invalid_argument",
  "invalid join request",
  "install the version that the cluster runs",
);

const json = (status: number, value: unknown): JoinReply => ({
  status,
  type: "application/json",
  text: JSON.stringify(value),
});

const failed = ({ code, message, hint, retryAfterMillis }: NlError): JoinReply =>
  json(ERROR_CODES[code].http, { code, message, hint, retryAfterMillis });

async function readJson(request: IncomingMessage): Promise<unknown> {
  try {
    const chunks: Uint8Array[] = [];
    let bytes = 0;
    for await (const chunk of request as AsyncIterable<Uint8Array>) {
      chunks.push(chunk);
      bytes += chunk.length;
      if (bytes > BODY_BYTES_MAX) return null;
    }
    return JSON.parse(Buffer.concat(chunks).toString("utf8"));
  } catch {
    return null; // The caller reports an invalid request.
  }
}

const TEXTS = [
  ...["tokenId", "secret", "requestPem", "name"],
  ...["storeId", "rpcAddress", "httpAddress", "version"],
] as const;

function readJoinFields(body: unknown): JoinFields | null {
  if (typeof body !== "object" || body === null) return null;
  const fields = body as Readonly<Record<string, unknown>>;
  const isWhole =
    TEXTS.every((name) => typeof fields[name] === "string") &&
    typeof fields["learner"] === "boolean" &&
    typeof (fields["requiresTemporary"] ?? false) === "boolean" &&
    typeof (fields["role"] ?? "") === "string" &&
    Number.isSafeInteger(fields["featureLevel"]);
  return isWhole ? (fields as JoinFields) : null;
}
