import { afterAll, describe, expect, test } from "bun:test";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { changedSince, versionAt } from "./repository.ts";

const directory = mkdtempSync(join(tmpdir(), "nl-repository-"));
afterAll(() => rmSync(directory, { recursive: true }));

const UNKNOWN = "a".repeat(40);
const SETTINGS = ["user.name=Ann", "user.email=ann@example.org", "commit.gpgSign=false"];

/** A new repository with a commit for each set of files. */
function repositoryOf(...commits: readonly Readonly<Record<string, string>>[]): string {
  const root = mkdtempSync(join(directory, "clone-"));
  const git = (...words: readonly string[]): void => {
    const command = ["git", ...SETTINGS.flatMap((setting) => ["-c", setting]), ...words];
    expect(Bun.spawnSync(command, { cwd: root }).exitCode).toBe(0);
  };
  git("init");
  for (const files of commits) {
    write(root, files);
    git("add", ".");
    git("commit", "--message=files");
  }
  return root;
}

function write(root: string, files: Readonly<Record<string, string>>): void {
  for (const [name, text] of Object.entries(files)) writeFileSync(join(root, name), text);
}

describe.skipIf(Bun.which("git") === null)("git", () => {
  test("lists committed, edited, deleted and new files as changes, but not ignored ones", () => {
    const first = { ".gitignore": "ignored", committed: "", deleted: "", edited: "", same: "" };
    const root = repositoryOf(first, { committed: "2" });

    write(root, { edited: "2", ignored: "", "new file": "" });
    rmSync(join(root, "deleted"));

    expect(changedSince("HEAD~", root)).toEqual(["committed", "deleted", "edited", "new file"]);
    expect(changedSince("HEAD", root)).toEqual(["deleted", "edited", "new file"]);
    expect(changedSince(UNKNOWN, root)).toBeNull();
  });

  test("has the version of each commit and of the working tree", () => {
    const root = repositoryOf({ "package.json": "{}" }, { "package.json": '{"version":"1.4.0"}' });

    write(root, { "package.json": '{"version":"1.5.0"}' });

    const versions = [UNKNOWN, "HEAD~", "HEAD", null].map((commit) => versionAt(commit, root));
    expect(versions).toEqual([null, null, "1.4.0", "1.5.0"]);
  });
});
