import { afterAll, expect, spyOn, test } from "bun:test";
import { chownSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { isMissing } from "../../tests/support/requirements.ts";
import { clusterFile, clusterText, readClusterFile, rememberChoices } from "./cluster-file.ts";

const root = mkdtempSync(join(tmpdir(), "nl-cluster-file-"));
afterAll(() => rmSync(root, { recursive: true, force: true }));

test("a cluster that may not be looked at is not said to be none", () => {
  symlinkSync(clusterFile(root), clusterFile(root));

  expect(readClusterFile(root)).toMatchObject({
    error: { message: expect.stringContaining("too many symbolic links") },
  });
  expect(readClusterFile(join(root, "elsewhere"))).toEqual({ ok: true, value: null });
  rmSync(clusterFile(root));
});

test.skipIf(isMissing("root"))("a cluster that another user put there is not this user's", () => {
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

test("a file that somebody has edited is read, or refused by what is wrong in it", () => {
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
    error: { message: expect.stringContaining("as numbers") },
  });
});

test("what was asked for last holds for nodes that start later", () => {
  const made = { format: 1, name: "dev", clusterId: "dev-1", nodes: [] } as const;
  const allowing = rememberChoices(root, made, { allow: ["gpus"], driver: "process" });

  rememberChoices(root, allowing, { driver: "docker" });

  const value = { ...made, allow: ["gpus"], driver: "docker" };
  expect(readClusterFile(root)).toEqual({ ok: true, value });
});
