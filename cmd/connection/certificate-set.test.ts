import { afterAll, expect, test } from "bun:test";
import { existsSync, mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { NodeId, UnixMillis } from "../../engine/model/ids.ts";
import { certificateSet } from "./certificate-set.ts";

const parent = mkdtempSync(join(tmpdir(), "nl-certs-"));
afterAll(() => rmSync(parent, { recursive: true }));

const setIn = (directory: string, nodeId: string) =>
  certificateSet({
    directory,
    clusterId: "prod",
    user: "admin",
    now: Date.now() as UnixMillis,
    nodes: [{ id: nodeId as NodeId, host: "10.0.0.1" }],
  });

test("an invalid certificate name leaves no files that block the next attempt", async () => {
  const directory = join(parent, "typo");

  const rejected = await setIn(directory, "N1");

  expect(rejected).toMatchObject({ ok: false, error: { code: "invalid_argument" } });
  expect(existsSync(directory)).toBe(false);
});

test("reports a file that cannot be written", async () => {
  const directory = join(parent, "blocked");
  mkdirSync(join(directory, "ca-key.pem"), { recursive: true });

  const rejected = await setIn(directory, "n1");

  expect(rejected).toMatchObject({
    ok: false,
    error: { code: "refused", message: expect.stringContaining("ca-key.pem") },
  });
});
