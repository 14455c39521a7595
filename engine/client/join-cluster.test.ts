import { afterAll, describe, expect, test } from "bun:test";
import { createHash, X509Certificate } from "node:crypto";
import type { ServerResponse } from "node:http";
import { createServer } from "node:https";
import { value } from "../../tests/contracts/loopback-lab.ts";
import type { NodeId, UnixMillis } from "../model/ids.ts";
import { createAuthority, issueNodeCertificate } from "../security/certificates/certificates.ts";
import { joinCluster } from "./join-cluster.ts";

const DAY_MILLIS = 24 * 3_600_000;
const OPTIONS = {
  tokenId: "t1",
  secret: "s",
  requestPem: "",
  name: "",
  storeId: "",
  rpcAddress: "",
  httpAddress: "",
  learner: false,
  featureLevel: 1,
  version: "test",
};

const ANY_CERTIFICATE = "NODE_TLS_REJECT_UNAUTHORIZED";

const cleanups: (() => unknown)[] = [];
afterAll(() => cleanups.map((cleanup) => cleanup()));

describe("joining on a machine whose clock is wrong", () => {
  test.each([
    ["behind", 2],
    ["ahead", -4_000],
  ])("reports the clock when it is %s", async (_, daysLater) => {
    const now = (Date.now() + daysLater * DAY_MILLIS) as UnixMillis;
    const { address, fingerprint } = await member(now);

    const joined = await joinCluster(address, fingerprint, OPTIONS);

    expect(joined).toMatchObject({
      ok: false,
      error: {
        message: expect.stringMatching(/certificate .* not valid at \d{4}-.*, the current time/),
        hint: expect.stringContaining("clock"),
      },
    });
  });
});

test("fails without waiting if the member dies in the middle of its response", async () => {
  const { address, fingerprint } = await member(Date.now() as UnixMillis, (response) => {
    response.writeHead(200, { "content-length": 1_000 });
    response.write("{", () => response.socket?.destroy());
  });

  const joined = await joinCluster(address, fingerprint, OPTIONS);

  expect(joined).toMatchObject({
    ok: false,
    error: { code: "unreachable", message: expect.stringContaining("in the middle") },
  });
});

test.each([
  ["the CA of another", (theirs: string) => theirs],
  ["it beside an own one", (theirs: string, own: string) => theirs + own],
])(
  "never sends the secret to a server that presents %s, regardless of the environment",
  async (_, presented) => {
    const own = await member(Date.now() as UnixMillis);
    let heard = "";
    const impostor = await member(
      Date.now() as UnixMillis,
      (response) => {
        response.req.on("data", (bytes: Buffer) => {
          heard += bytes;
        });
        response.req.on("end", () => response.end("{}"));
      },
      (caPem) => presented(own.caPem, caPem),
    );
    process.env[ANY_CERTIFICATE] = "0";

    const joined = await joinCluster(impostor.address, own.fingerprint, OPTIONS);
    delete process.env[ANY_CERTIFICATE];

    expect(joined.ok).toBe(false);
    expect(heard).toBe("");
  },
);

/** A member's certificate, issued at a different time. */
async function member(
  now: UnixMillis,
  join?: (response: ServerResponse) => void,
  presented: (caPem: string) => string = (caPem) => caPem,
) {
  const authority = value(await createAuthority({ clusterId: "blue", now }));
  const node = { nodeId: "n1" as NodeId, addresses: [], now };
  const { certificatePem, keyPem } = value(await issueNodeCertificate(authority, node));
  const server = createServer({ cert: certificatePem, key: keyPem }, ({ url }, response) =>
    url === "/v1/join" && join !== undefined
      ? join(response)
      : response.end(presented(authority.certificatePem)),
  );
  cleanups.push(() => server.close());
  await new Promise<void>((done) => server.listen(0, "127.0.0.1", done));
  const bound = server.address();
  const port = typeof bound === "object" ? bound?.port : 0;
  const { raw } = new X509Certificate(authority.certificatePem);
  const fingerprint = createHash("sha256").update(raw).digest("base64url");
  return { address: `127.0.0.1:${port}`, fingerprint, caPem: authority.certificatePem };
}
