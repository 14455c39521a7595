import { afterAll, beforeAll, beforeEach, describe, expect, spyOn, test } from "bun:test";
import { randomBytes } from "node:crypto";
import * as fs from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { LiveCluster, newJobId, specOf, value } from "../../engine/api/testing/live-cluster.ts";
import type { Client } from "../../engine/client/client.ts";
import { JobsService } from "../../proto/gen/nl/v1/jobs.ts";
import { realWorld } from "../cli/real-world.ts";
import { type PackedUpload, packUpload } from "./pack-upload.ts";
import { requestDivision } from "./plan-division.ts";
import { sendUpload } from "./send-upload.ts";

const LARGE_BYTES = 4_500_000;
const TMPFS = 0x01021994;

const root = fs.mkdtempSync(join(tmpdir(), "nl-divided-"));
let cluster: LiveCluster;
let alice: Client;
let home = "";
const at = (name = ""): string => join(home, "source", name);

const connect = (server: number, user = "alice"): Promise<Client> =>
  cluster.client({
    user,
    role: "operator",
    addresses: cluster.addresses.slice(server, server + 1),
  });

beforeAll(async () => {
  cluster = await LiveCluster.start(3, { node: { uploadLimitBytes: 12_000_000 } });
  await cluster.leader();
  alice = await connect(0);
});
afterAll(async () => {
  await cluster.stop();
  fs.rmSync(root, { recursive: true });
});
beforeEach(() => {
  home = fs.mkdtempSync(join(root, "home-"));
  fs.mkdirSync(at("empty"), { recursive: true });
  for (const name of ["data", "model"]) fs.writeFileSync(at(name), randomBytes(LARGE_BYTES));
  fs.writeFileSync(at("script"), "one");
  fs.utimesSync(at("script"), 1, 1);
  fs.symlinkSync("data", at("link"));
});

/** With `isAged`, the client takes the files for a minute old. */
async function pack({ isAged = true, isWhole = false, client = alice } = {}) {
  let readBytes = 0;
  const onRead = (bytes: number): void => {
    readBytes += bytes;
  };
  const search = { matchesDefinitions: true, matchesJobs: true };
  const now = Date.now() + (isAged ? 60_000 : -60_000);
  const clock = spyOn(Date, "now").mockReturnValue(now);
  const packing = packUpload(at(), {
    env: { HOME: home },
    certificates: [],
    modifiedMillis: 0,
    observer: { onRead, onPlanned: async () => {}, [Symbol.dispose]: () => {} },
    shouldDivide: async (whole) => {
      clock.mockRestore();
      return !isWhole && (await requestDivision(client, { ...whole, path: "source", search }));
    },
  });
  clock.mockRestore();
  return { ...(await packing), readBytes };
}

/** Returns the bytes that were sent. */
async function send(packed: PackedUpload, client = alice): Promise<number> {
  let sentBytes = 0;
  const putUpload: Client["putUpload"] = (request) => {
    sentBytes += JobsService.putUpload.requestSerialize(request).length;
    return client.putUpload(request);
  };
  const err = (text: unknown): void => expect(text).not.toContain("warning");
  await sendUpload({ putUpload, putUploadList: client.putUploadList }, packed, {
    ...realWorld(),
    err,
  });
  return sentBytes;
}

const hashesOf = ({ content }: PackedUpload): readonly string[] =>
  content.kind === "divided" ? content.archives.map(({ hash }) => hash) : [];

const copiesOf = (hash: string): readonly string[] =>
  cluster.nodes
    .map(({ id }) => join(cluster.directoryOf(id), "uploads", `${hash}.tar`))
    .filter((path) => fs.existsSync(path));

function expectStored(packed: PackedUpload): void {
  const target = fs.mkdtempSync(join(home, "job-"));
  for (const copies of hashesOf(packed).map(copiesOf)) {
    expect(copies.length).toBeGreaterThanOrEqual(2);
    Bun.spawnSync(["tar", "-xf", copies[0] ?? "", "-C", target]);
  }
  expect(Bun.spawnSync(["diff", "-r", "--no-dereference", at(), target]).exitCode).toBe(0);
}

const submit = (client: Client, upload: string) =>
  client.submitJob({
    jobId: newJobId(),
    spec: { ...specOf("exit", "0"), upload, require: ["a=b"] },
  });

test("an edit or a rename stores one archive and sends only the change, through any server", async () => {
  let before = await pack();
  await send(before);
  const edits = [
    () => fs.writeFileSync(at("script"), "two"),
    () => fs.renameSync(at("model"), at("model-2")),
    () => fs.chmodSync(at("script"), 0o755),
  ];

  for (const [server, edit] of edits.entries()) {
    edit();
    const after = await pack();

    expect(await send(after, await connect(server))).toBeLessThan(10_000);
    expect(new Set(hashesOf(after)).difference(new Set(hashesOf(before))).size).toBe(1);
    expectStored(after);
    before = after;
  }
});

test("the hash depends neither on the machine nor on its earlier uploads", async () => {
  await pack();
  fs.writeFileSync(at("added"), "new");
  const [here, source] = [await pack(), at()];

  home = fs.mkdtempSync(join(root, "home-"));
  fs.cpSync(source, at(), { recursive: true, verbatimSymlinks: true });

  expect((await pack()).hash).toBe(here.hash);
  expect(here.hash).toMatch(/^[0-9a-f]{64}$/);
});

test("only a user who has sent every archive can name them, or their list", async () => {
  const [packed, bob] = [await pack(), await connect(1, "bob")];
  await send(packed);
  const data = Buffer.from(hashesOf(packed).join("\n"));
  const forbidden = { error: { code: "forbidden" } };

  const asBlob = await bob.putUpload({
    hash: packed.hash,
    totalBytes: data.length,
    offset: 0,
    data,
  });

  expect(asBlob.ok).toBe(false);
  expect(await bob.putUploadList(hashesOf(packed))).toMatchObject(forbidden);
  expect(await submit(bob, packed.hash)).toMatchObject(forbidden);
  expect(await alice.putUploadList([packed.hash])).toMatchObject(forbidden);
  expect(await send(packed, bob)).toBeGreaterThan(2 * LARGE_BYTES);
  for (const user of [alice, bob]) value(await submit(user, packed.hash));
});

test.each([[[]], [["../a"]], [["a".repeat(64), "a".repeat(64)]]])(
  "the list %j is invalid",
  async (list) => {
    expect(await alice.putUploadList(list)).toMatchObject({ error: { code: "invalid_argument" } });
  },
);

test("upload-limit applies to the sum of the archives", async () => {
  const first = await pack();
  await send(first);
  fs.renameSync(at("model"), at("model-2"));
  const second = await pack();
  await send(second);
  fs.copyFileSync(at("data"), at("more"));

  const listed = await alice.putUploadList([...new Set([first, second].flatMap(hashesOf))]);

  expect(listed).toMatchObject({ error: { message: expect.stringContaining("(upload-limit)") } });
  await expect(pack()).rejects.toThrow("(upload-limit)");
});

test("a directory that stored work has as one archive keeps its hash until it changes", async () => {
  const [whole, bob] = [await pack({ isWhole: true }), await connect(0, "bob")];
  await send(whole);

  value(await submit(alice, whole.hash));
  expect((await pack()).hash).toBe(whole.hash);
  expect((await pack({ client: bob })).content.kind).toBe("divided");

  const definition = JSON.stringify({ run: "true", upload: whole.hash });
  value(await alice.putTemplate({ name: "old", definition }));
  expect((await pack({ client: bob })).hash).toBe(whole.hash);
  value(await alice.removeTemplate("old"));

  fs.writeFileSync(at("script"), "two");
  const edited = await pack();
  expect(await send(edited)).toBeLessThan(10_000);
  expectStored(edited);
});

describe.skipIf(process.platform !== "linux" || fs.statfsSync(root).type === TMPFS)(
  "remembered hashes",
  () => {
    // No stored work has this size, so the directory is not hashed as a whole.
    beforeEach(() => fs.writeFileSync(at("extra"), ""));

    test("only the archive of an edit is read, even if it keeps the size and the time", async () => {
      const before = await pack();
      fs.writeFileSync(at("script"), "two");
      fs.utimesSync(at("script"), 1, 1);

      const after = await pack();

      expect(after.hash).not.toBe(before.hash);
      expect(after.readBytes).toBeLessThan(10_000);
      await send(after);
      expectStored(after);
    });

    test("files that had just changed are read again", async () => {
      await pack({ isAged: false });

      expect((await pack()).readBytes).toBeGreaterThan(2 * LARGE_BYTES);
    });

    test("a second write through a memory mapping is noticed", async () => {
      const mapped = Bun.mmap(at("script"));
      mapped[0] = 1;
      const before = await pack();

      mapped[0] = 2;

      expect((await pack()).hash).not.toBe(before.hash);
    });

    test("a recent file that another account may have mapped is read again", async () => {
      fs.chmodSync(at("data"), 0o666);
      await pack();

      expect((await pack()).readBytes).toBeWithin(LARGE_BYTES, 2 * LARGE_BYTES);
    });

    test("a remembered file that changes before it is sent fails the command", async () => {
      await pack();
      const packed = await pack();

      fs.writeFileSync(at("data"), "changed");

      await expect(send(packed)).rejects.toThrow("changed during the upload");
    });

    test("a remembered file that becomes nl's own data is left out", async () => {
      for (let name = 0; name < 2_048; name++) fs.writeFileSync(at(`empty/${name}`), "");
      await pack();

      fs.writeFileSync(at("empty/7"), cluster.authority.certificatePem + cluster.authority.keyPem);

      for (const { listing } of [await pack(), await pack()]) {
        expect(listing?.omitted).toMatchObject([{ name: "empty/7" }]);
      }
    });
  },
);
