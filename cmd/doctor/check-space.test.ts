import { afterAll, expect, test } from "bun:test";
import { randomBytes } from "node:crypto";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { findSpace } from "./check-space.ts";

const root = mkdtempSync(join(tmpdir(), "nl-space-"));
afterAll(() => rmSync(root, { recursive: true }));

test("sums each part over the nodes, largest first, and leaves out other directories", async () => {
  const mebibytes = { "n1/store/a": 3, "n2/store/b": 3, "n1/log.sqlite": 4, "mine/store/c": 9 };
  for (const [path, size] of Object.entries({
    ...mebibytes,
    "n1/node.json": 0,
    "n2/node.json": 0,
  })) {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), randomBytes(size * 1024 * 1024));
  }

  const [finding] = await findSpace(root);

  expect(finding?.detail).toMatch(
    /^10\D.* in n\d, n\d: 6\D.* job data, 4\D.* Raft log and snapshots/,
  );
});
