import { expect, test } from "bun:test";
import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { value } from "../../../tests/contracts/loopback-lab.ts";
import type { NodeId, UnixMillis } from "../../model/ids.ts";
import { loadNodeIdentity, saveAuthority, saveIdentity } from "./certificate-files.ts";
import { certifyNode, createAuthority, issueNodeCertificate } from "./certificates.ts";
import { HeldCertificates } from "./held-certificates.ts";

const DAY_MILLIS = 24 * 3_600_000;
const founded = 1_800_000_000_000 as UnixMillis;
const nodeId = "n1" as NodeId;

async function inDirectory(work: (directory: string) => Promise<void>): Promise<void> {
  const directory = await mkdtemp(join(tmpdir(), "nl-held-"));
  await work(directory).finally(() => rm(directory, { recursive: true }));
}

test("a node warns that its certificates expire soon, until they are renewed", async () => {
  await inDirectory(async (directory) => {
    let now = founded;
    const authority = value(await createAuthority({ clusterId: "blue", now }));
    const pair = value(await issueNodeCertificate(authority, { nodeId, addresses: [], now }));
    value(await saveAuthority(directory, authority));
    const identity = { ...pair, caPem: authority.certificatePem };
    const held = new HeldCertificates(identity, {
      directory,
      nodeId,
      hosts: [],
      clock: { now: () => now },
    });
    expect(held.warnings()).toEqual([]);

    now = (founded + 3_600 * DAY_MILLIS) as UnixMillis;
    expect(held.warnings()).toEqual([expect.stringContaining("--authority")]);
    const next = value(await createAuthority({ clusterId: "blue", now }));
    value(await held.hold([next, authority]));
    value(await held.renew());

    expect(held.warnings()).toEqual([]);
    expect(value(await loadNodeIdentity(directory, now)).certificatePem).toBe(held.certificatePem);
  });
});

test("a node without a CA key accepts only the certificate for its own request", async () => {
  await inDirectory(async (directory) => {
    const now = founded;
    const [old, next] = [
      value(await createAuthority({ clusterId: "blue", now })),
      value(await createAuthority({ clusterId: "blue", now })),
    ];
    const node = { nodeId, isWorker: true, addresses: [], now };
    const pair = value(await issueNodeCertificate(old, node));
    const identity = { ...pair, caPem: old.certificatePem };
    value(await saveIdentity(directory, "node", identity));
    const options = { directory, nodeId, hosts: [], clock: { now: () => now } };
    const held = new HeldCertificates(identity, options);

    const tooEarly = await held.trust(next.certificatePem);
    value(await held.trust(next.certificatePem + old.certificatePem));
    const requestPem = await held.request();
    const foreign = await held.take(pair.certificatePem);
    value(await held.take(value(await certifyNode(next, { ...node, requestPem }))));
    value(await held.trust(next.certificatePem));

    expect([tooEarly, foreign]).toMatchObject([
      { error: { kind: "other-authority" } },
      { error: { kind: "key-mismatch" } },
    ]);
    const { caPem, certificatePem, keyPem } = held;
    expect(caPem).toBe(next.certificatePem);
    expect(value(await loadNodeIdentity(directory, now))).toEqual({
      caPem,
      certificatePem,
      keyPem,
    });
  });
});

test("a process that died between a new key and its certificate leaves a valid pair", async () => {
  await inDirectory(async (directory) => {
    const now = founded;
    const authority = value(await createAuthority({ clusterId: "blue", now }));
    const issue = async () =>
      value(await issueNodeCertificate(authority, { nodeId, addresses: [], now }));
    const [before, after] = [await issue(), await issue()];
    value(await saveIdentity(directory, "node", { ...before, caPem: authority.certificatePem }));
    const key = join(directory, "node-key.pem");

    await writeFile(key, after.keyPem + (await readFile(key, "utf8")));

    expect(value(await loadNodeIdentity(directory, now))).toMatchObject(before);
  });
});
