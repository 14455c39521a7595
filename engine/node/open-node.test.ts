import { afterAll, expect, test } from "bun:test";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { NodeId } from "../model/ids.ts";
import { createCluster } from "./create-cluster.ts";
import { checkSettings, openNode } from "./open-node.ts";

const root = mkdtempSync(join(tmpdir(), "nl-open-node-"));

afterAll(() => rmSync(root, { recursive: true }));

test("a corrupt CA key is detected before a joining node needs it", async () => {
  const directory = join(root, "cluster");
  await createCluster({
    directory,
    name: "nl",
    nodes: [{ id: "n1" as NodeId, rpcAddress: "127.0.0.1:1", httpAddress: "127.0.0.1:2" }],
    user: "admin",
  });
  const node = join(directory, "n1");
  const before = await checkSettings(node);
  const key = join(node, "certs", "ca-key.pem");
  const bytes = readFileSync(key);
  bytes[100] = (bytes[100] ?? 0) ^ 1;
  writeFileSync(key, bytes);

  const after = await checkSettings(node);
  const opened = await openNode(node);

  expect(before.map(({ state }) => state)).toEqual(["whole", "whole"]);
  expect(after.map(({ state }) => state)).toEqual(["whole", "damaged"]);
  expect(opened).toMatchObject({ ok: false, error: { code: "refused" } });
});
