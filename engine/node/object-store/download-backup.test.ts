import { afterAll, expect, test } from "bun:test";
import { randomBytes } from "node:crypto";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { ok } from "../../lib/result.ts";
import { READ_BYTES_MAX } from "../../model/blobs/store-limits.ts";
import { downloadBackup } from "./download-backup.ts";

const directory = mkdtempSync(join(tmpdir(), "nl-download-"));
afterAll(() => rmSync(directory, { recursive: true }));

test("a download resumes at the chunk that failed", async () => {
  const backup = randomBytes(READ_BYTES_MAX + 10);
  const offsets: number[] = [];
  using server = Bun.serve({
    hostname: "127.0.0.1",
    port: 0,
    fetch: ({ headers }) => {
      const [first = 0, last = 0] = headers.get("range")?.match(/\d+/g)?.map(Number) ?? [];
      const isFirstTry = !offsets.includes(first);
      offsets.push(first);
      if (first > 0 && isFirstTry) return new Response("", { status: 503 });
      const range = { "content-range": `bytes ${first}-${last}/${backup.length}` };
      return new Response(backup.subarray(first, last + 1), { status: 206, headers: range });
    },
  });
  const access = { endpoint: server.url.origin, region: null, credentialsFile: null };
  const env = { AWS_ACCESS_KEY_ID: "id", AWS_SECRET_ACCESS_KEY: "secret" };
  const [url, path] = ["s3://bucket/backup.age", join(directory, "backup.age")];

  expect(await downloadBackup(url, { access, env, path })).toEqual(ok(url));

  expect(readFileSync(path).equals(backup)).toBe(true);
  expect(offsets.slice(-3)).toEqual([0, READ_BYTES_MAX, READ_BYTES_MAX]);
});
