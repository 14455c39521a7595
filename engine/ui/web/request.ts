import { err, ok, type Result } from "../../lib/result.ts";
import { withBasePath } from "./base-path.ts";

/** An API error, in the format of RFC 9457. */
export type Problem = {
  readonly status: number;
  readonly code: string;
  readonly detail: string;
  readonly hint: string;
};

const AWAY: Problem = {
  status: 0,
  code: "unreachable",
  detail: "the node is not responding",
  hint: "the request may still succeed; check before you retry",
};

type Sent = {
  readonly body?: object | undefined;
  /** Idempotency key: requests with the same key take effect once. */
  readonly key?: string;
};

/** Calls the REST API with the browser's session. Never throws. */
export async function request<T>(
  verb: "GET" | "POST" | "DELETE",
  path: string,
  { body, key }: Sent = {},
): Promise<Result<T, Problem>> {
  try {
    const response = await fetch(withBasePath(path), {
      method: verb,
      credentials: "same-origin",
      headers: {
        ...(body === undefined ? {} : { "content-type": "application/json" }),
        ...(key === undefined ? {} : { "idempotency-key": key }),
      },
      ...(body === undefined ? {} : { body: JSON.stringify(body) }),
    });
    const content: unknown = await response.json();
    return response.ok ? ok(content as T) : err({ ...AWAY, ...(content as Problem) });
  } catch {
    // Only a change can have succeeded unseen.
    return err(verb === "GET" ? { ...AWAY, hint: "" } : AWAY);
  }
}

export const problemMessage = ({ detail, hint }: Problem): string =>
  hint === "" ? detail : `${detail}; ${hint}`;
