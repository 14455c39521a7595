import { afterAll, beforeAll, beforeEach, expect, spyOn, test } from "bun:test";
import { randomBytes } from "node:crypto";
import * as fs from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { LiveCluster, value } from "../../engine/api/testing/live-cluster.ts";
import type { Client } from "../../engine/client/client.ts";
import { failWith } from "../../engine/model/error-code.ts";
import { UploadFiles } from "../../engine/storage/job-data/upload-files.ts";
import { JobsService, type PutUploadRequest } from "../../proto/gen/nl/v1/jobs.ts";
import { runsTier } from "../../tests/support/tier.ts";
import { realWorld } from "../cli/real-world.ts";
import { packUpload } from "./pack-upload.ts";
import { Uploads } from "./uploads.ts";

type Sender = Pick<Client, "putUpload">;

const LARGE_BYTES = 1_000_000;
/** What an upload may send in addition to the changed files. */
const OVERHEAD_BYTES = 4_000;

const root = fs.mkdtempSync(join(tmpdir(), "nl-changed-files-"));
let cluster: LiveCluster;
let home = "";
const at = (name = ""): string => join(home, "source", name);

beforeAll(async () => {
  cluster = await LiveCluster.start(3);
  await cluster.leader();
});
afterAll(async () => {
  await cluster.stop();
  fs.rmSync(root, { recursive: true });
});
beforeEach(() => {
  home = fs.mkdtempSync(join(root, "home-"));
  fs.mkdirSync(at());
  fs.writeFileSync(at("large"), randomBytes(LARGE_BYTES));
});

const connect = (server = 0, user = "alice"): Promise<Sender> =>
  cluster.client({
    user,
    role: "submitter",
    addresses: cluster.addresses.slice(server, server + 1),
  });

const archivesOf = (hash: string): readonly string[] =>
  cluster.nodes
    .map(({ id }) => join(cluster.directoryOf(id), "uploads", `${hash}.tar`))
    .filter((path) => fs.existsSync(path));

async function upload(client: Sender, afterPacking = () => {}) {
  const args = { positionals: [], jobCommand: [] };
  const env = { PATH: process.env["PATH"], HOME: home };
  const uploads = new Uploads({ args, world: { ...realWorld(), env, err: () => {} } });
  const hash = await uploads.pack(at());
  afterPacking();
  let sentBytes = 0;
  await uploads.send({
    listNodes: () => expect.unreachable(),
    whoAmI: () => expect.unreachable(),
    putUploadList: () => expect.unreachable("without a selected cluster, nothing is divided"),
    putUpload: (request) => {
      sentBytes += JobsService.putUpload.requestSerialize(request).length;
      return client.putUpload(request);
    },
  });
  return { hash, sentBytes };
}

const failingAfter = (client: Sender, bytes: number): Sender => ({
  putUpload: async (request) =>
    request.offset > bytes ? failWith("unreachable", "lost") : client.putUpload(request),
});

function describeFiles(directory: string): readonly string[] {
  return fs
    .readdirSync(directory, { recursive: true, encoding: "utf8" })
    .sort()
    .map((name) => {
      const path = join(directory, name);
      const stats = fs.lstatSync(path);
      if (stats.isSymbolicLink()) return `${name} -> ${fs.readlinkSync(path)}`;
      if (stats.isDirectory()) return `${name}/`;
      const seconds = Math.floor(stats.mtimeMs / 1000);
      return `${name} ${stats.mode & 0o100} ${seconds} ${Bun.hash(fs.readFileSync(path))}`;
    });
}

/** Expects two servers to have the upload, and tar to unpack it to the directory as it is now. */
function expectStored(hash: string): void {
  const archives = archivesOf(hash);
  const target = fs.mkdtempSync(join(home, "job-"));
  expect(archives.length).toBeGreaterThanOrEqual(2);
  expect(Bun.spawnSync(["tar", "-xf", archives[0] ?? "", "-C", target]).success).toBe(true);
  expect(describeFiles(target)).toEqual(describeFiles(at()));
}

/** Makes one random edit, and returns the number of bytes that it wrote. */
function edit(below: (limit: number) => number): number {
  const files = fs
    .readdirSync(at())
    .sort()
    .filter((name) => fs.lstatSync(at(name)).isFile());
  const file = at(files[below(files.length)]);
  const fresh = at(`${"amz"[below(3)]?.repeat(1 + 60 * below(3))}${below(1e9)}`);
  const { size, mtime, mode } = fs.statSync(file);
  const write = (path: string, bytes: number): number => {
    fs.writeFileSync(path, randomBytes(bytes));
    return bytes;
  };
  const isSmall = size < LARGE_BYTES;
  const edits = [
    () => write(fresh, [0, 1, 511, 512, 513, 20_000, 300_000][below(7)] ?? 0),
    () => write(fresh, below(3_000)),
    () => isSmall && write(file, below(3_000)),
    () => isSmall && fs.rmSync(file),
    () => fs.renameSync(file, fresh),
    () => fs.copyFileSync(file, fresh),
    () => fs.chmodSync(file, mode ^ 0o100),
    () => fs.symlinkSync("t".repeat(1 + below(200)), fresh),
    () => fs.mkdirSync(fresh),
    () => fs.utimesSync(file, 1_000, below(1e9)),
    () => {
      const bytes = isSmall ? write(file, size) : 0;
      fs.utimesSync(file, mtime, mtime);
      return bytes;
    },
  ];
  return Number(edits[below(edits.length)]?.() ?? 0);
}

test.each(runsTier("ci") ? [1, 2] : [1])(
  "random edits arrive through any server, and only they are sent (seed %d)",
  async (seed) => {
    let draws = 0;
    const below = (limit: number): number => Bun.hash.xxHash32(`${seed} ${draws++}`) % limit;
    const clients = await Promise.all([0, 1, 2].map((server) => connect(server)));
    await upload(await connect());

    for (let step = 0; step < (runsTier("ci") ? 20 : 4); step++) {
      const count = 1 + below(3);
      let allowedBytes = 0;
      for (let i = 0; i < count; i++) allowedBytes += edit(below) + OVERHEAD_BYTES;
      const { hash, sentBytes } = await upload(clients[below(3)] as Sender);

      expectStored(hash);
      expect(sentBytes).toBeLessThan(1.02 * allowedBytes);
    }
  },
);

test("new modification times cost a few bytes for each file", async () => {
  const names = Array.from({ length: runsTier("ci") ? 1_200 : 300 }, (_, i) => at(`file-${i}`));
  for (const name of names) fs.writeFileSync(name, name);
  await upload(await connect());
  for (const name of names) fs.utimesSync(name, 1_000, 1_000);

  const { hash, sentBytes } = await upload(await connect());

  expectStored(hash);
  expect(sentBytes).toBeLessThan(50 * names.length);
});

const cacheFiles = (): readonly string[] =>
  fs
    .readdirSync(join(home, ".cache/nl/uploads"))
    .map((name) => join(home, ".cache/nl/uploads", name));

test.each<[string, (base: string) => readonly string[], (path: string) => void]>([
  ["the base was deleted", archivesOf, fs.rmSync],
  ["the base is truncated", archivesOf, (path) => fs.truncateSync(path, 5_000)],
  ["the base is damaged", archivesOf, (path) => fs.writeFileSync(path, randomBytes(2e6))],
  ["the cache is damaged", cacheFiles, (path) => fs.truncateSync(path, 70)],
])("everything is sent if %s", async (_, pathsOf, damage) => {
  const client = await connect();
  for (const path of pathsOf((await upload(client)).hash)) damage(path);
  fs.writeFileSync(at("a"), "new");

  const { hash, sentBytes } = await upload(client);

  expectStored(hash);
  expect(sentBytes).toBeGreaterThan(LARGE_BYTES);
});

test("everything is sent if a rebuild from a damaged base was interrupted", async () => {
  const client = await connect();
  for (const path of archivesOf((await upload(client)).hash)) {
    fs.writeFileSync(path, randomBytes(2 * LARGE_BYTES));
  }
  // Large enough to be interrupted even if the cluster has already found and removed the base.
  fs.writeFileSync(at("z"), randomBytes(LARGE_BYTES));
  await expect(upload(failingAfter(client, LARGE_BYTES))).rejects.toThrow("lost");
  for (const path of cacheFiles()) fs.rmSync(path);

  expectStored((await upload(client)).hash);
});

test("a server that does not know patches is sent everything", async () => {
  const client = await connect();
  const older: Sender = { putUpload: ({ patch: _, ...known }) => client.putUpload(known) };
  await upload(older);
  fs.writeFileSync(at("a"), "new");

  const { hash, sentBytes } = await upload(older);

  expectStored(hash);
  expect(sentBytes).toBeLessThan(1.1 * LARGE_BYTES);
});

test("an interrupted rebuild continues where it ended, also through another server", async () => {
  fs.truncateSync(at("large"), 10_000_000);
  const client = await connect();
  await upload(client);
  fs.writeFileSync(at("a"), randomBytes(100_000));
  await expect(upload(failingAfter(client, LARGE_BYTES))).rejects.toThrow("lost");

  const { hash, sentBytes } = await upload(await connect(2));

  expectStored(hash);
  expect(sentBytes).toBeLessThan(50_000);
});

test("a holder that fails is asked once for an upload, not for each chunk", async () => {
  const client = await connect();
  const [own = "", failing = ""] = archivesOf((await upload(client)).hash).map(dirname);
  const marker = "f".repeat(64);
  fs.writeFileSync(join(failing, `${marker}.tar`), "");
  fs.writeFileSync(at("a"), randomBytes(300_000));
  const { put } = UploadFiles.prototype;
  let failures = 0;
  using _ = spyOn(UploadFiles.prototype, "put").mockImplementation(async function (
    this: UploadFiles,
    ...request
  ) {
    if (!(await this.has(marker, ""))) return put.apply(this, request);
    failures += 1;
    return failWith("unreachable", "timed out");
  });

  const { hash, sentBytes } = await upload(client);

  expect(archivesOf(hash).map(dirname)).toContain(own);
  expect(sentBytes).toBeLessThan(LARGE_BYTES);
  expect(failures).toBe(1);
});

/** Packing pauses for the first time within a file of this size, and then `onPause` runs. */
async function packUntilPause(onPause = () => {}) {
  fs.truncateSync(at("large"), 40 * LARGE_BYTES);
  fs.utimesSync(at("large"), 1, 1);
  setImmediate(onPause);
  const shouldDivide = async () => true;
  return await packUpload(at(), { env: {}, certificates: [], modifiedMillis: 0, shouldDivide });
}

test.each(["n=1", "n=2000000"])(
  "a file that becomes %s before it is read is whole",
  async (text) => {
    fs.writeFileSync(at("settings"), "n=1000");

    const { hash } = await packUntilPause(() => fs.writeFileSync(at("settings"), text));

    expect(hash).toBe((await packUntilPause()).hash);
  },
);

test("a file that changes while it is read is named", async () => {
  const packing = packUntilPause(() => fs.writeFileSync(at("large"), "changed", { flag: "r+" }));

  await expect(packing).rejects.toThrow("large changed during the upload");
});

test("a file that changes after packing is named", async () => {
  const sending = upload(await connect(), () => fs.writeFileSync(at("large"), "changed"));

  await expect(sending).rejects.toThrow("large changed during the upload");
});

/** A request for the first `bytes` of another upload. */
const patchOf = (base: string, bytes: number, hash = "0".repeat(64)): PutUploadRequest => ({
  hash,
  totalBytes: bytes,
  offset: 0,
  data: Buffer.alloc(0),
  patch: { base, steps: [{ data: Buffer.alloc(0), baseOffset: 0, baseBytes: bytes }] },
});

test("another user's upload is no base, and looks like one that does not exist", async () => {
  const { hash } = await upload(await connect());
  const bytes = fs.statSync(archivesOf(hash)[0] ?? "").size;

  for (const server of [0, 1, 2]) {
    const bob = await connect(server, "bob");
    for (const base of [hash, "1".repeat(64), `../uploads/${hash}`]) {
      const answer = await bob.putUpload(patchOf(base, bytes, hash));
      expect(value(answer)).toEqual({ offset: 0, complete: false });
    }
  }
});

test("a patch counts at its rebuilt size, which is limited", async () => {
  const needed = new Set<string>();
  const files = new UploadFiles(join(home, "uploads"), () => needed);
  const alice = { user: "alice", limitBytes: 1.5 * LARGE_BYTES };
  const data = randomBytes(LARGE_BYTES);
  const hash = Bun.SHA256.hash(data, "hex");
  value(await files.put({ hash, totalBytes: data.length, offset: 0, data }, alice));
  needed.add(hash);
  const errorOf = async (request: PutUploadRequest) => {
    const answer = await files.put(request, alice);
    return answer.ok ? "" : answer.error.code;
  };

  expect(await errorOf(patchOf(hash, LARGE_BYTES - 1))).toBe("refused");
  expect(await errorOf({ ...patchOf(hash, 1_000), totalBytes: 10 })).toBe("invalid_argument");
  expect(await errorOf(patchOf(hash, 1e9))).toBe("invalid_argument");
});
