import { CLUSTER_SERVER_NAME } from "../../engine/security/certificates/server-name.ts";
import type { Reply } from "./history.ts";

export type Request = {
  readonly method: "GET" | "POST" | "DELETE";
  readonly path: string;
  /** An object is sent as JSON. */
  readonly body?: object | string | Uint8Array;
  readonly headers?: Readonly<Record<string, string>>;
  /** By default, the servers take turns. */
  readonly server?: string;
};

export type Response =
  { readonly outcome: "ok"; readonly body: Buffer } | Exclude<Reply, { readonly outcome: "ok" }>;

const TIMEOUT_MILLIS = 5_000;

/** The error codes that leave open whether the request had an effect. */
const UNKNOWN_CODES = ["indefinite", "timed_out"];

/** Single calls without retries or failover, so that the history has every outcome. */
export class RestApi {
  readonly #addresses: ReadonlyMap<string, string>;
  #ca = "";
  #token = "";
  #turn = 0;

  constructor(addresses: ReadonlyMap<string, string>) {
    this.#addresses = addresses;
  }

  authenticate(ca: string, token: string): void {
    this.#ca = ca;
    this.#token = token;
  }

  async send({ method, path, body, headers, server }: Request): Promise<Response> {
    const all = [...this.#addresses.values()];
    const address =
      server === undefined ? all[this.#turn++ % all.length] : this.#addresses.get(server);
    const isRaw = typeof body !== "object" || body instanceof Uint8Array;
    try {
      const response = await fetch(`https://${address}${path}`, {
        method,
        headers: { authorization: `Bearer ${this.#token}`, ...headers },
        body: isRaw ? (body ?? null) : JSON.stringify(body),
        tls: { ca: this.#ca, serverName: CLUSTER_SERVER_NAME },
        signal: AbortSignal.timeout(TIMEOUT_MILLIS),
        // fetch repeats a request by itself when a reused connection turns out to be closed.
        keepalive: method === "GET",
      });
      const bytes = Buffer.from(await response.arrayBuffer());
      if (response.ok) return { outcome: "ok", body: bytes };
      const { code, detail: message, retryAfterMillis = 0 } = JSON.parse(bytes.toString());
      if (UNKNOWN_CODES.includes(code)) return { outcome: "unknown", message };
      return { outcome: "rejected", code, message, retryAfterMillis };
    } catch (cause) {
      return { outcome: "unknown", message: String(cause) };
    }
  }

  /** Throws unless the server responds with success. */
  async get<T>(path: string, server?: string): Promise<T> {
    const response = await this.send({ method: "GET", path, ...(server && { server }) });
    if (response.outcome !== "ok") throw new Error(`${server ?? ""}${path}: ${response.message}`);
    return JSON.parse(response.body.toString());
  }
}
