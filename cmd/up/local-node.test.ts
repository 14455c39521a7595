import { afterAll, expect, test } from "bun:test";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { hostname, tmpdir } from "node:os";
import { join } from "node:path";
import { clusterFile, clusterText } from "../data-root/cluster-file.ts";
import { requireLocalNode } from "./local-node.ts";

const root = mkdtempSync(join(tmpdir(), "nl-local-node-"));
afterAll(() => rmSync(root, { recursive: true }));

function find(name: string, ids: readonly string[]): string {
  const nodes = ids.map((id, at) => ({ id, rpcPort: 7170 + at, httpPort: 7180 + at }));
  writeFileSync(clusterFile(root), clusterText({ format: 1, name: "dev", clusterId: "c", nodes }));
  return requireLocalNode(root, name).id;
}

test("the host name stands for the only local node", () => {
  expect(find(hostname(), ["n1"])).toBe("n1");
  expect(() => find(hostname(), ["n1", "n2"])).toThrow("has several nodes");
  expect(() => find("n2", ["n1"])).toThrow('no node "n2" in the local cluster');
});
