import { createHmac } from "node:crypto";

export type SigningKeys = {
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
  /** Empty for long-lived keys. */
  readonly sessionToken: string;
};

type UnsignedRequest = {
  readonly method: string;
  /** Its path and query are encoded with `encodeComponent`, and the query is sorted. */
  readonly url: URL;
  /** With names in lower case. */
  readonly headers: Readonly<Record<string, string>>;
  readonly region: string;
  readonly isoTime: string;
};

const ALGORITHM = "AWS4-HMAC-SHA256";

/** RFC 3986, which reserves more characters than `encodeURIComponent` does. */
export const encodeComponent = (text: string): string =>
  encodeURIComponent(text).replace(
    /[!'()*]/g,
    (one) => `%${one.charCodeAt(0).toString(16).toUpperCase()}`,
  );

/** The headers to send, with AWS Signature Version 4. `Content-MD5` covers the body. */
export function signRequest(request: UnsignedRequest, keys: SigningKeys): Record<string, string> {
  const { method, url, region, isoTime } = request;
  const time = isoTime.replace(/[-:]|\.\d+/g, "");
  const headers = {
    "x-amz-content-sha256": "UNSIGNED-PAYLOAD",
    ...request.headers,
    host: url.host,
    "x-amz-date": time,
    ...(keys.sessionToken === "" ? {} : { "x-amz-security-token": keys.sessionToken }),
  };
  const sorted = Object.entries(headers).sort(([left], [right]) => (left < right ? -1 : 1));
  const names = sorted.map(([name]) => name).join(";");
  const canonical = [
    method,
    url.pathname,
    url.search.slice(1),
    sorted.map(([name, value]) => `${name}:${value}\n`).join(""),
    names,
    headers["x-amz-content-sha256"],
  ].join("\n");
  const scope = [time.slice(0, 8), region, "s3", "aws4_request"];
  const digest = Bun.CryptoHasher.hash("sha256", canonical, "hex");
  const signature = [...scope, [ALGORITHM, time, scope.join("/"), digest].join("\n")]
    .reduce<Buffer>(hmac, Buffer.from(`AWS4${keys.secretAccessKey}`))
    .toString("hex");
  const credential = [keys.accessKeyId, ...scope].join("/");
  const authorization = `${ALGORITHM} Credential=${credential}, SignedHeaders=${names}, Signature=${signature}`;
  return { ...headers, authorization };
}

const hmac = (key: Buffer, text: string): Buffer => createHmac("sha256", key).update(text).digest();
