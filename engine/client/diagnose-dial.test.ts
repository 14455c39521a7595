import { expect, test } from "bun:test";
import { createServer } from "node:tls";
import { value } from "../../tests/contracts/loopback-lab.ts";
import type { NodeId, UnixMillis } from "../model/ids.ts";
import { createAuthority, issueNodeCertificate } from "../security/certificates/certificates.ts";
import { diagnoseDial } from "./diagnose-dial.ts";

test("reports a certificate that is not yet valid as a clock problem", async () => {
  const now = (Date.now() + 7 * 24 * 3_600_000) as UnixMillis;
  const authority = value(await createAuthority({ clusterId: "blue", now }));
  const made = { nodeId: "n1" as NodeId, addresses: [], now };
  const node = value(await issueNodeCertificate(authority, made));
  const [ca, cert, key] = [authority.certificatePem, node.certificatePem, node.keyPem];
  const server = createServer({ cert, key }).on("tlsClientError", () => {});
  await new Promise<void>((done) => server.listen(0, "127.0.0.1", done));
  const bound = server.address();
  const port = typeof bound === "object" ? bound?.port : 0;

  const error = await diagnoseDial([`127.0.0.1:${port}`], { ca, cert, key });
  server.close();

  expect(error).toMatchObject({
    code: "refused",
    message: expect.stringMatching(/not valid at \d{4}-.*, the current time on this machine/),
    hint: expect.stringContaining("correct the clock"),
  });
});
