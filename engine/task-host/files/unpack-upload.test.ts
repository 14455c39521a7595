import { afterEach, beforeEach, expect, test } from "bun:test";
import { mkdirSync, mkdtempSync, readdirSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { withoutMarks } from "../../model/notes/private-names.ts";
import { unpackUpload } from "./unpack-upload.ts";

let root = "";
beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), "nl-unpack-"));
  for (const name of ["uploads", "source"]) mkdirSync(join(root, name));
});
afterEach(() => rmSync(root, { recursive: true, force: true }));

/** Runs in the source directory, and returns its output. */
function sh(script: string): Buffer {
  const ran = Bun.spawnSync(["sh", "-ec", script], { cwd: join(root, "source") });
  if (ran.exitCode !== 0) throw new Error(`${ran.stdout}${ran.stderr}`);
  return ran.stdout;
}

/** The error, or empty. `stored` is what the node's disk has made of the archive. */
async function unpack(archive: Uint8Array, hasCapacity = true, stored = archive): Promise<string> {
  const hash = Bun.CryptoHasher.hash("sha256", archive, "hex");
  writeFileSync(join(root, `uploads/${hash}.tar`), stored);
  const unpacked = await unpackUpload({
    hostDirectory: join(root, "host"),
    directory: join(root, "task"),
    hash,
    user: { uid: 1234, gid: 1234 },
    hasFreeSpace: () => hasCapacity,
    signal: new AbortController().signal,
  });
  return unpacked.ok ? "" : withoutMarks(unpacked.error);
}

const unpacked = (path = ""): string => join(root, "task/upload", path);

const TREE = `long=$(printf %060d 0)/$(printf %070d 1); mkdir -p $long empty; echo deep >$long/file
head -c 700000 /dev/urandom >large; echo run >tool; chmod 4755 tool; touch -d @1000000000 tool
ln tool same; ln -s /etc/passwd link; echo odd >"$(printf 'n\\377')"`;

test.each(["--format=gnu", "--format=pax", "--format=ustar", "--gzip"])(
  "what tar %s has packed arrives unchanged, without set-id bits",
  async (format) => {
    expect(await unpack(sh(`${TREE}; tar -c ${format} .`))).toBe("");

    sh(`diff -r --no-dereference . ${unpacked()}`);
    const { mode, mtimeMs, nlink } = statSync(unpacked("tool"));
    expect([mode & 0o7777, mtimeMs, nlink]).toEqual([0o755, 1e12, 2]);
  },
);

test("files that were packed without their times all get the time of unpacking", async () => {
  const archive = sh("head -c 700000 /dev/zero | tee a >b; tar -c --mtime=1980-02-01T00:00Z a b");
  const before = Date.now();

  expect(await unpack(archive)).toBe("");

  expect(Math.round(statSync(unpacked("a")).mtimeMs)).toBeGreaterThanOrEqual(before);
  expect(statSync(unpacked("b")).mtimeMs).toBe(statSync(unpacked("a")).mtimeMs);
});

test("entries after the padding of an archive are also unpacked", async () => {
  expect(await unpack(sh("touch a b; tar -c a; tar -c b"))).toBe("");

  expect(readdirSync(unpacked()).sort()).toEqual(["a", "b"]);
});

test.each([
  ["is not a tar", "echo some text"],
  ["truncated", "head -c 9000 /dev/zero >a; tar -c a | head -c 2000"],
  ["invalid gzip data", "head -c 9000 /dev/urandom >a; tar -cz a | head -c 2000"],
  ["FIFOs", "mkfifo pipe; tar -c pipe"],
  ["must not contain ..", "touch a; tar -cP ../source/a"],
  ["link is a symbolic link", "touch a; ln -s . link; tar -c link link/a"],
  ["too long", "touch a; tar -c --transform s/a/$(printf %0300d 0)/ a"],
])("an invalid archive is reported, not retried: %s", async (why, script) => {
  expect(await unpack(sh(script))).toContain(why);
});

test("an archive that expands while the disk is low is a node failure", async () => {
  const archive = sh("truncate -s 66M a; tar -c a | gzip -1");

  await expect(unpack(archive, false)).rejects.toThrow("too full");
});

test("an archive that is not read to its end is not taken for a damaged one", async () => {
  const large = "head -c 3000000 /dev/urandom >a";

  expect(await unpack(sh(`${large}; tar -cz a; head -c 3000000 /dev/zero`))).toBe("");
  expect(await unpack(sh("mkfifo pipe; tar -c pipe a"))).toContain("FIFOs");
  expect(await unpack(sh("tar -cz pipe a"))).toContain("FIFOs");
});

const flipped = (position: number) => (archive: Buffer) =>
  archive.map((byte, at) => (at === position ? ~byte : byte));

test.each([
  ["in a file", "-c", flipped(1_000)],
  ["in a header", "-c", flipped(1)],
  ["between two files", "-c", (archive: Buffer) => archive.subarray(0, 512 + 4_096)],
  ["in compressed data", "-cz", flipped(1_000)],
])("a copy that is damaged %s is a node failure", async (_where, flags, damage) => {
  const archive = sh(`head -c 4096 /dev/urandom | tee a >b; tar ${flags} a b`);

  await expect(unpack(archive, true, damage(archive))).rejects.toThrow("damaged");
});
