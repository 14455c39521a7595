/** Ends the job with one sentence and the way out. */
export function fail(sentence) {
  console.error(sentence);
  process.exit(1);
}

export const parameter = (name) => process.env[`NL_PARAM_${name}`] ?? "";

const REDIRECTS_MAX = 10;

/** The body at a URL: each host on the way must be allowed, and what is too large is not read to its end. */
export async function fetchBytes(address) {
  const allowed = parameter("allow_hosts").split(/[\s,]+/).filter(Boolean);
  const whole = /^[a-z][a-z\d+.-]*:\//i.test(address) ? address : `https://${address}`;
  let url = URL.parse(whole) ?? fail(`url: ${address} is no address such as https://example.com/`);
  if (allowed.length === 0) allowed.push(url.hostname);
  for (let hops = 0; hops <= REDIRECTS_MAX; hops++) {
    const { protocol, hostname } = url;
    if (protocol !== "http:" && protocol !== "https:") fail(`url: ${url} is neither http nor https`);
    if (!allowed.some((host) => hostname === host || hostname.endsWith(`.${host}`))) {
      fail(`${url} is on a host that is not allowed: -p allow_hosts=${[...allowed, hostname]}`);
    }
    const response = await fetch(url, { redirect: "manual" }).catch((error) =>
      fail(`${url} does not answer (${error.message}): does the job have a network? --network host`),
    );
    const next = response.status >= 300 && response.status < 400 && response.headers.get("location");
    if (!next) return readBody(url, response);
    url = new URL(next, url);
  }
  return fail(`${address} leads to more than ${REDIRECTS_MAX} other places`);
}

async function readBody(url, response) {
  if (!response.ok) fail(`${url} answered ${response.status} ${response.statusText}`);
  const max = Number(parameter("max_bytes"));
  const pieces = [];
  let bytes = 0;
  for await (const piece of response.body ?? []) {
    bytes += piece.length;
    if (bytes > max) fail(`${url} has more than ${max} bytes: -p max_bytes=N takes more`);
    pieces.push(piece);
  }
  return Buffer.concat(pieces);
}
