import { afterEach, beforeEach, expect, test } from "bun:test";
import {
  chmodSync,
  lstatSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  rmSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Client } from "../../engine/client/client.ts";
import { UploadFiles } from "../../engine/storage/upload-files.ts";
import { realWorld } from "../real-world.ts";
import { uploadFolder } from "./upload-folder.ts";

let root = "";
const at = (...parts: readonly string[]): string => join(root, ...parts);
beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), "nl-upload-test-"));
  mkdirSync(at("source/out"), { recursive: true });
});
afterEach(() => rmSync(root, { recursive: true, force: true }));

function write(name: string, text: string): void {
  writeFileSync(at("source", name), text);
  utimesSync(at("source", name), 1_000, 1_000);
}

/** A node that keeps uploads, and what went there. */
function node() {
  const files = new UploadFiles(at("uploads"));
  let sentBytes = 0;
  const client: Pick<Client, "putUpload"> = {
    async putUpload(piece) {
      sentBytes += piece.data.length;
      return files.put(piece);
    },
  };
  return { client, sentBytes: () => sentBytes };
}

test("a folder arrives as it is, without what git ignores", async () => {
  const long = `${"long-".repeat(30)}name.txt`;
  const big = "0123456789abcdef".repeat(200_000);
  write(".gitignore", "out/\n*.log\n");
  write("run.sh", "#!/bin/sh\n");
  chmodSync(at("source/run.sh"), 0o700);
  write(long, "long");
  write("größe.txt", "");
  write("big", big);
  write("debug.log", "ignored");
  write("out/result", "ignored");
  symlinkSync("run.sh", at("source/link"));
  const { client } = node();

  const hash = await uploadFolder(client, at("source"), realWorld());
  mkdirSync(at("there"));
  const tar = Bun.spawnSync(["tar", "-xf", at("uploads", `${hash}.tar`), "-C", at("there")]);

  expect(tar.stderr.toString()).toBe("");
  const expected = [".gitignore", "big", "größe.txt", "link", long, "run.sh"];
  expect(readdirSync(at("there")).sort()).toEqual(expected.sort());
  expect(readFileSync(at("there/big"), "utf8") === big).toBe(true);
  expect(readlinkSync(at("there/link"))).toBe("run.sh");
  expect(lstatSync(at("there/run.sh")).mode & 0o777).toBe(0o755);
  expect(lstatSync(at("there", long)).mtimeMs).toBe(1_000_000);
});

test("the same folder again costs nothing, a changed one is another", async () => {
  write("a", "one");
  const { client, sentBytes } = node();

  const first = await uploadFolder(client, at("source"), realWorld());
  const bytes = sentBytes();
  const second = await uploadFolder(client, at("source"), realWorld());
  write("a", "two");
  const third = await uploadFolder(client, at("source"), realWorld());

  expect(bytes).toBeGreaterThan(0);
  expect(second).toBe(first);
  expect(third).not.toBe(first);
  expect(sentBytes()).toBe(2 * bytes);
});

test("what arrives under a hash that is not its own is not kept", async () => {
  const files = new UploadFiles(at("uploads"));
  const piece = { hash: "0".repeat(64), totalBytes: 3, offset: 0, data: Buffer.from("abc") };

  expect(await files.put(piece)).toMatchObject({
    ok: false,
    error: { message: "the folder has changed while it was sent" },
  });
  expect(await files.read(piece.hash, 0)).toBeNull();
});
