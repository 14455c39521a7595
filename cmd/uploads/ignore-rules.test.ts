import { afterAll, expect, test } from "bun:test";
import { mkdirSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import * as fc from "fast-check";
import { directoryFiles } from "./directory-files.ts";

const root = realpathSync(mkdtempSync(join(tmpdir(), "nl-ignore-test-")));
afterAll(() => rmSync(root, { recursive: true }));

const NAMES = ["x", "x.c", "ab", ".x", "x y", "x ", "#x", "!x", "[x]", "*", "1", "-"];
const DIRECTORIES = ["", "a/", "b/", "a/a/", "a/b/", "a/b/a/"];
const CHUNKS = [
  ...["a", "b", "x", ".c", ".", " ", "#", "!", "/", "/", "*", "*", "/**/", "/**", "?"],
  ...["[a-x]", "[!a]", "[^x]", "[]x]", "[[:digit:]-]", "[", "\\[x]", "\\*", "\\ ", "\\#", "\\!"],
];

test("random ignore rules select the same files as git does", async () => {
  for (const name of DIRECTORIES.flatMap((one) => NAMES.map((file) => one + file))) {
    mkdirSync(dirname(join(root, name)), { recursive: true });
    writeFileSync(join(root, name), "");
  }
  const env = { PATH: process.env["PATH"], HOME: root };
  const git = (...words: string[]) =>
    `${Bun.spawnSync(["git", ...words], { cwd: root, env }).stdout}`;
  git("init", "-q");
  const chunks = fc.array(fc.constantFrom(...CHUNKS), { minLength: 1, maxLength: 3 });
  const line = fc.tuple(fc.constantFrom("", "", "!", "**/"), chunks);
  const file = fc.array(line, { maxLength: 8 }).map((all) => all.map((one) => one.flat().join("")));

  const agreesWithGit = fc.property(file, file, (outer, inner) => {
    writeFileSync(join(root, ".gitignore"), outer.join("\n"));
    writeFileSync(join(root, "a/.gitignore"), inner.join("\r\n"));
    const listed = git("ls-files", "-z", "--others", "--exclude-standard").split("\0");

    const { names } = directoryFiles(root, { env, certificates: [] });

    expect(names).toEqual(listed.filter(Boolean).sort());
  });
  await fc.assert(agreesWithGit, { numRuns: 60, seed: 1 });
});

test("an inner file includes a directory again, and the outer patterns still apply in it", () => {
  const top = join(root, "again");
  mkdirSync(join(top, "a/[b] *"), { recursive: true });
  writeFileSync(join(top, ".gitignore"), "?b*\n*.o\n");
  writeFileSync(join(top, "a/.gitignore"), "!?b*\n");
  for (const name of ["x.c", "x.o"]) writeFileSync(join(top, "a/[b] *", name), "");
  mkdirSync(join(top, ".git"));

  const { names } = directoryFiles(top, { env: { HOME: root }, certificates: [] });

  expect(names).toEqual([".gitignore", "a/.gitignore", "a/[b] */x.c"]);
});

test.each([
  ["lines that end with CR", Buffer.from("# keys\r.env\r")],
  ["UTF-16", Buffer.from("\uFEFF.env\r\n", "utf16le")],
])("a file with %s, which git misreads, still keeps files out", (name, bytes) => {
  const top = join(root, name);
  mkdirSync(join(top, ".git"), { recursive: true });
  writeFileSync(join(top, ".gitignore"), bytes);
  for (const file of [".env", "x.c"]) writeFileSync(join(top, file), "");

  const { names } = directoryFiles(top, { env: { HOME: root }, certificates: [] });

  expect(names).toEqual([".gitignore", "x.c"]);
});
