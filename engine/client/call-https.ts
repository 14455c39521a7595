import { request as httpsRequest } from "node:https";
import { err, ok, type Result } from "../lib/result.ts";

/** Whom to believe. All of it is said: else the environment decides to whom a secret is told. */
export type Trust = {
  readonly rejectUnauthorized: boolean;
  /** Absent: the authorities that this machine knows. */
  readonly ca?: string;
  /** Absent: the host's own. */
  readonly servername?: string;
};

export type Answered = { readonly status: number; readonly text: string };

const ANSWER_BYTES_MAX = 64 * 1024;
const TIMEOUT_MILLIS = 15_000;

/** One request to the HTTPS port of a node; `address` is `host:port`. */
export function callHttps(
  address: string,
  asked: {
    readonly path: string;
    readonly body: string | null;
    readonly trust: Trust;
    readonly token?: string;
  },
): Promise<Result<Answered, NodeJS.ErrnoException>> {
  const { path, body, trust, token } = asked;
  const colon = address.lastIndexOf(":");
  const host = address.slice(0, colon).replaceAll(/[[\]]/g, "");
  const headers = {
    ...(body === null ? {} : { "content-length": Buffer.byteLength(body) }),
    ...(token === undefined ? {} : { authorization: `Bearer ${token}` }),
  };
  return new Promise((resolve) => {
    const request = httpsRequest(
      {
        host,
        port: address.slice(colon + 1),
        path,
        method: body === null ? "GET" : "POST",
        agent: false,
        timeout: TIMEOUT_MILLIS,
        headers,
        ...trust,
      },
      (response) => {
        let text = "";
        // A character may stand across two chunks.
        response.setEncoding("utf8");
        response.on("data", (chunk: string) => {
          text += chunk;
          if (text.length > ANSWER_BYTES_MAX) request.destroy(new Error("the answer is too long"));
        });
        response.on("end", () => resolve(ok({ status: response.statusCode ?? 0, text })));
        // Without an end before it: nobody else says that the rest will not come.
        response.on("close", () => resolve(err(new Error(CUT_OFF))));
      },
    );
    request.on("timeout", () => request.destroy(new Error("no answer in time")));
    request.on("error", (cause: NodeJS.ErrnoException) => resolve(err(cause)));
    request.end(body ?? undefined);
  });
}

const CUT_OFF = "the connection broke in the middle of its answer";
