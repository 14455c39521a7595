import { afterAll, expect, spyOn, test } from "bun:test";
import { chownSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { isMissing } from "../../tests/support/requirements.ts";
import { clusterFile, clusterText, readClusterFile, rememberChoices } from "./cluster-file.ts";

const root = mkdtempSync(join(tmpdir(), "nl-cluster-file-"));
afterAll(() => rmSync(root, { recursive: true, force: true }));

test("an unreadable cluster directory is not reported as missing", () => {
  symlinkSync(clusterFile(root), clusterFile(root));

  expect(readClusterFile(root)).toMatchObject({
    error: { message: expect.stringContaining("too many symbolic links") },
  });
  expect(readClusterFile(join(root, "elsewhere"))).toEqual({ ok: true, value: null });
  rmSync(clusterFile(root));
});

test.skipIf(isMissing("root"))("another user's cluster file is rejected", () => {
  const [self, other] = [1234, 5678];
  writeFileSync(
    clusterFile(root),
    clusterText({ format: 1, name: "dev", clusterId: "dev-1", nodes: [] }),
  );
  const user = spyOn(process, "getuid").mockReturnValue(self);

  chownSync(clusterFile(root), self, self);
  const own = readClusterFile(root);
  chownSync(clusterFile(root), other, other);
  const foreign = readClusterFile(root);
  user.mockRestore();

  expect(own).toMatchObject({ ok: true, value: { clusterId: "dev-1" } });
  expect(foreign).toMatchObject({
    error: { message: expect.stringContaining("it belongs to another user") },
  });
});

test("a hand-edited file is read, or rejected with the reason", () => {
  const start = '\uFEFF{ // mine\n"format": 1, "name": "dev", "clusterId": "dev-1", "nodes": [';
  const read = (node: string) => {
    writeFileSync(clusterFile(root), `${start}${node},],\n}\n`);
    return readClusterFile(root);
  };

  expect(read('{"id": "n1", "rpcPort": 7171, "httpPort": 7181}')).toMatchObject({
    ok: true,
    value: { nodes: [{ id: "n1", rpcPort: 7171 }] },
  });
  expect(read('{"id": "n1", "rpcPort": "7171", "httpPort": 7181}')).toMatchObject({
    error: { message: expect.stringContaining("numeric ports") },
  });
});

test("the most recent options apply to nodes that start later", () => {
  const made = { format: 1, name: "dev", clusterId: "dev-1", nodes: [] } as const;
  const allowing = rememberChoices(root, made, { allow: ["gpus"], driver: "process" });

  rememberChoices(root, allowing, { driver: "docker" });

  const value = { ...made, allow: ["gpus"], driver: "docker" };
  expect(readClusterFile(root)).toEqual({ ok: true, value });
});
