import { afterAll, expect, test } from "bun:test";
import { chmodSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, relative } from "node:path";
import { findPrivateFiles } from "./private-files.ts";

const root = mkdtempSync(join(tmpdir(), "nl-private-"));
afterAll(() => rmSync(root, { recursive: true }));

mkdirSync(join(root, "a/b"), { recursive: true });
mkdirSync(join(root, "keys"));
for (const name of ["public", "keys/key", "a/b/secret"]) writeFileSync(join(root, name), "");
symlinkSync("keys", join(root, "link"));
const modes = { ".": 0o755, a: 0o755, "a/b": 0o755, public: 0o644, keys: 0o750 };
for (const [name, mode] of Object.entries({ ...modes, "keys/key": 0o600, "a/b/secret": 0o640 })) {
  chmodSync(join(root, name), mode);
}

test.each([
  [100, ["keys", "a/b/secret"], true],
  [1, ["keys"], false],
])(
  "a search of %d entries finds %j, and reports whether that is all",
  async (max, paths, isAll) => {
    const { files, isComplete } = await findPrivateFiles(root, { entriesMax: max, skipped: [] });

    expect(files.map(({ path }) => relative(root, path))).toEqual(paths);
    expect(isComplete).toBe(isAll);
  },
);
