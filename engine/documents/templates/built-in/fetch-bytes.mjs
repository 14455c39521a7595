/** Fails the job with a one-line error. */
export function fail(sentence) {
  console.error(sentence);
  process.exit(1);
}

export const parameter = (name) => process.env[`NL_PARAM_${name}`] ?? "";

const REDIRECTS_MAX = 10;

/** Downloads a URL. Every host in the redirect chain must be allowed, and the size is limited. */
export async function fetchBytes(address) {
  const allowed = parameter("allow_hosts").split(/[\s,]+/).filter(Boolean);
  const whole = /^[a-z][a-z\d+.-]*:\//i.test(address) ? address : `https://${address}`;
  let url = URL.parse(whole) ?? fail(`url: ${address} is not a valid URL, such as https://example.com/`);
  if (allowed.length === 0) allowed.push(url.hostname);
  for (let hops = 0; hops <= REDIRECTS_MAX; hops++) {
    const { protocol, hostname } = url;
    if (protocol !== "http:" && protocol !== "https:") fail(`url: ${url} must use http or https`);
    if (!allowed.some((host) => hostname === host || hostname.endsWith(`.${host}`))) {
      fail(`${url} is on a host that is not allowed: -p allow_hosts=${[...allowed, hostname]}`);
    }
    const response = await fetch(url, { redirect: "manual" }).catch((error) =>
      fail(`cannot reach ${url} (${error.message}): if the job has no network, add --network host`),
    );
    const next = response.status >= 300 && response.status < 400 && response.headers.get("location");
    if (!next) return readBody(url, response);
    url = new URL(next, url);
  }
  return fail(`${address} redirects more than ${REDIRECTS_MAX} times`);
}

async function readBody(url, response) {
  if (!response.ok) fail(`${url} answered ${response.status} ${response.statusText}`);
  const max = Number(parameter("max_bytes"));
  const pieces = [];
  let bytes = 0;
  for await (const piece of response.body ?? []) {
    bytes += piece.length;
    if (bytes > max) fail(`${url} is larger than ${max} bytes: raise -p max_bytes=N`);
    pieces.push(piece);
  }
  return Buffer.concat(pieces);
}
