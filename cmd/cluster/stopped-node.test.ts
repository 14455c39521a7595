import { afterEach, expect, test } from "bun:test";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createServer } from "node:tls";
import type { Credentials } from "../../engine/client/diagnose-dial.ts";
import { FakeServers } from "../../engine/client/testing/fake-server.ts";
import { nlError } from "../../engine/model/error-code.ts";
import type { NodeId, PeerId, UnixMillis } from "../../engine/model/ids.ts";
import { certificateDirectory } from "../../engine/security/certificates/certificate-files.ts";
import {
  createAuthority,
  issueNodeCertificate,
} from "../../engine/security/certificates/certificates.ts";
import { ClusterStatus } from "../../proto/gen/nl/v1/cluster.ts";
import { value } from "../../tests/contracts/loopback-lab.ts";
import { isMissing } from "../../tests/support/requirements.ts";
import { requireNodeData } from "../nodes/machine-nodes.ts";
import { queryMembers, requireNoLeaderAt } from "./stopped-node.ts";

const directory = mkdtempSync(join(tmpdir(), "nl-stopped-node-"));
const servers = new FakeServers();

afterEach(async () => {
  await servers.stop();
  rmSync(directory, { recursive: true, force: true });
});

test("a directory without node data is not reported as damaged", () => {
  expect(() => requireNodeData(directory)).toThrow("is not the data directory of an nl node");
  expect(() => requireNodeData(join(directory, "elsewhere"))).toThrow("ENOENT");
});

test("a removed node is reported as removed, without advice to stop the others", async () => {
  const removed = nlError("refused", "n3 was removed from this cluster", "join again");
  const { address } = await servers.start({ unary: () => removed });
  writeCertificates(await servers.credentials());

  const pending = queryMembers(directory, [{ ...N1, address }]);

  await expect(pending).rejects.toThrow("n3 was removed from this cluster");
});

test("a majority that moved is found at the given addresses", async () => {
  const status = ClusterStatus.fromPartial({ nodeId: "n1", leaderId: "n1", ready: true });
  const { address } = await servers.start({ unary: () => ({ value: status }) });
  writeCertificates(await servers.credentials());

  await expect(requireNoLeaderAt(directory, [address])).rejects.toThrow("a healthy majority");
  await requireNoLeaderAt(directory, []);
});

test.skipIf(isMissing("root"))("another user's files are not reported as missing", () => {
  const own = mkdtempSync(join(tmpdir(), "nl-private-"));
  process.seteuid?.(1234);
  try {
    expect(() => requireNodeData(own)).toThrow("EACCES");
  } finally {
    process.seteuid?.(0);
    rmSync(own, { recursive: true });
  }
});

test("no member counts as lost if this machine's clock is wrong", async () => {
  const now = (Date.now() + 7 * 24 * 3_600_000) as UnixMillis;
  const authority = value(await createAuthority({ clusterId: "blue", now }));
  const made = { nodeId: N1.nodeId, addresses: [], now };
  const node = value(await issueNodeCertificate(authority, made));
  const [ca, cert, key] = [authority.certificatePem, node.certificatePem, node.keyPem];
  writeCertificates({ ca, cert, key });
  const member = createServer({ cert, key }).on("tlsClientError", () => {});
  await new Promise<void>((done) => member.listen(0, "127.0.0.1", done));
  const bound = member.address();
  const port = typeof bound === "object" ? bound?.port : 0;

  const pending = queryMembers(directory, [{ ...N1, address: `127.0.0.1:${port}` }]);

  await expect(pending).rejects.toThrow("the current time on this machine");
  member.close();
});

const N1 = { nodeId: "n1" as NodeId, peerId: 1 as PeerId, isVoter: true };

function writeCertificates({ ca, cert, key }: Credentials): void {
  const certificates = certificateDirectory(directory);
  mkdirSync(certificates, { recursive: true });
  for (const [name, pem] of Object.entries({ ca, node: cert, "node-key": key })) {
    writeFileSync(join(certificates, `${name}.pem`), pem);
  }
}
