import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import {
  generateHybridIdentity,
  generateIdentity,
  generateX25519Identity,
  identityToRecipient,
} from "age-encryption";
import { connect, type GrpcClient } from "../../client/grpc-client.ts";
import type { NodeId, UnixMillis } from "../../model/ids.ts";
import { settingContents } from "../../model/node/shared-settings.ts";
import {
  type BackupKey,
  createEncrypter,
  openBackupFile,
  writeBackupFile,
} from "../../offline/backup-file.ts";
import { issueClientCertificate } from "../../security/certificates/certificates.ts";
import { job } from "../../state/testing/test-cluster.ts";
import { UploadFiles } from "../../storage/job-data/upload-files.ts";
import { parseSettings } from "../nodes/read-settings.ts";
import { LiveCluster, specOf, value } from "../testing/live-cluster.ts";

/** `Cluster.SaveBackup` on three nodes, and the encrypted file that is made from it. */

const data = Buffer.alloc(300_000, "upload");
const hash = new Bun.CryptoHasher("sha256").update(data).digest("hex");
const given = { label: ["gpu=yes"], "keep-jobs": "30d" };
const notifications = { hosts: [], command: null, ca: ["PEM"] };

let cluster: LiveCluster;
let archive: Buffer;
let key: BackupKey;
let recipient: BackupKey;

const pathOf = (name: string): string => join(cluster.directoryOf("n1" as NodeId), name);

beforeAll(async () => {
  cluster = await LiveCluster.start(3, { node: { given, notifications } });
  await cluster.leader();
  const identity = await generateIdentity();
  key = { kind: "keys", keys: [identity] };
  recipient = { kind: "keys", keys: [await identityToRecipient(identity)] };
  const client = await cluster.client({ addresses: cluster.addresses.slice(0, 1) });
  value(await client.putUpload({ hash, totalBytes: data.length, offset: 0, data }));
  const [first, jobId] = [job(1), job(2)];
  value(await client.submitJob({ jobId: first, spec: specOf("hold") }));
  const after = [{ job: first, when: "success" }] as const;
  value(await client.submitJob({ jobId, spec: { ...specOf("true"), upload: hash, after } }));
  // The upload is on the first two servers only.
  const third = new UploadFiles(join(cluster.directoryOf("n3" as NodeId), "uploads"));
  expect(await third.read(hash, 0)).toBeNull();
  const chunks = await save(await cluster.client({ addresses: cluster.addresses.slice(2) }));
  archive = Buffer.concat(chunks.map((chunk) => value(chunk).data));
});
afterAll(() => cluster.stop());

const save = (client: GrpcClient) =>
  Array.fromAsync(client.saveBackup(new AbortController().signal));

async function write(name: string, bytes: Buffer) {
  const chunks = async function* () {
    for (let at = 0; at < bytes.length; at += 7_001) yield bytes.subarray(at, at + 7_001);
  };
  const encrypter = value(await createEncrypter(recipient));
  return writeBackupFile(pathOf(name), { chunks: chunks(), encrypter, mayReplace: true });
}

async function read(name: string, using = key) {
  const opened = await openBackupFile(pathOf(name), using);
  return opened.ok ? opened.value.readUploads() : opened;
}

describe("a complete backup", () => {
  test("has the files of the shared settings, from the called server and the others", async () => {
    value(await write("contents.age", archive));

    const { nodes } = value(await openBackupFile(pathOf("contents.age"), key)).manifest;

    expect(nodes.map(({ contents }) => contents)).toEqual(
      Array(3).fill(settingContents(notifications)),
    );
  });

  test("has the state, the CA key, every node's settings, and uploads from other servers", async () => {
    value(await write("whole.age", archive));

    const backup = value(await openBackupFile(pathOf("whole.age"), key));
    const uploaded: Uint8Array[] = [];
    value(await backup.readUploads(async (chunk) => void uploaded.push(chunk.data)));

    expect(backup.saved.state.jobs.size).toBe(2);
    expect(backup.authority.keyPem).toBe(cluster.authority.keyPem);
    expect(backup.manifest.nodes.map(({ settings }) => settings)).toEqual([given, given, given]);
    expect(Buffer.concat(uploaded).equals(data)).toBe(true);
    expect(readFileSync(pathOf("whole.age")).includes("PRIVATE KEY")).toBe(false);
  });

  test("is denied to operators, and to an administrator's short-lived certificate", async () => {
    const now = Date.now() as UnixMillis;
    const login = { user: "ann", role: "admin", now, lifetimeMillis: 3_600_000 } as const;
    const leaf = value(await issueClientCertificate(cluster.authority, login));
    const ca = cluster.authority.certificatePem;
    const credentials = { ca, cert: leaf.certificatePem, key: leaf.keyPem };
    const loggedIn = connect({
      addresses: cluster.addresses,
      credentials,
      requestTimeoutMillis: 50_000,
    });

    const answers = [await save(loggedIn), await save(await cluster.client({ role: "operator" }))];
    loggedIn.close();

    const denied = [{ ok: false, error: { code: "forbidden" } }];
    expect(answers).toHaveLength(2);
    for (const answer of answers) expect(answer).toMatchObject(denied);
  });

  test("is not written when the archive is cut short or an upload is damaged", async () => {
    const damaged = Buffer.from(archive).fill(1, archive.length - 9_000, archive.length - 8_999);

    for (const bytes of [damaged, archive.subarray(0, -1), archive.subarray(0, 3_000)]) {
      expect((await write("bad.age", bytes)).ok).toBe(false);
      expect(existsSync(pathOf("bad.age"))).toBe(false);
    }
  });

  test("is not read when it is cut short, extended or changed", async () => {
    value(await write("harmed.age", archive));
    const whole = readFileSync(pathOf("harmed.age"));
    const flipped = (at: number) => whole.map((byte, index) => (index === at ? byte ^ 1 : byte));
    const cut = [10, 170, 70_000, -1].map((end) => whole.subarray(0, end));
    const changed = [60, 1_000, whole.length - 1].map(flipped);

    for (const bytes of [...cut, ...changed, Buffer.concat([whole, Buffer.of(0)])]) {
      writeFileSync(pathOf("harmed.age"), bytes);
      expect(await read("harmed.age")).toMatchObject({
        error: { message: expect.stringContaining("damaged") },
      });
    }
  });

  test("names a wrong key, and never repeats a private key that was given as a recipient", async () => {
    value(await write("keyed.age", archive));

    const wrong = await read("keyed.age", { kind: "keys", keys: [await generateIdentity()] });
    const mistaken = await createEncrypter(key);

    expect(wrong).toMatchObject({ error: { message: expect.stringContaining("wrong identity") } });
    expect(mistaken.ok).toBe(false);
    expect(JSON.stringify(mistaken)).not.toContain("AGE-SECRET-KEY");
  });

  test("takes several recipients of one kind, but not post-quantum and classic ones together", async () => {
    const classic = await identityToRecipient(await generateX25519Identity());
    const postQuantum = await identityToRecipient(await generateHybridIdentity());
    const encryptTo = (...keys: string[]) => createEncrypter({ kind: "keys", keys });

    const mixed = await encryptTo(classic, postQuantum);

    expect(mixed).toMatchObject({ error: { hint: expect.stringContaining("age1pq1") } });
    expect((await encryptTo(classic, classic)).ok).toBe(true);
    expect((await encryptTo(postQuantum, postQuantum)).ok).toBe(true);
  });

  test("ignores invalid settings from a node", () => {
    const invalid = ["", "[]", '{"a: b":"c"}', '{"slots":4}', '{"label":[[""]]}'];

    expect(invalid.map(parseSettings)).toEqual(invalid.map(() => null));
  });
});
