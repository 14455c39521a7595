import { afterAll, expect, test } from "bun:test";
import { mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { dataRoot, forPeople } from "./data-root.ts";

const directory = realpathSync(mkdtempSync(join(tmpdir(), "nl-data-root-")));
afterAll(() => rmSync(directory, { recursive: true }));

test("a cluster has one path and one lock, also through a symbolic link", () => {
  const [big, link] = [join(directory, "big"), join(directory, "link")];
  mkdirSync(big);
  symlinkSync(big, link);

  const before = dataRoot(join(link, "nl", "dev"), {});
  mkdirSync(join(big, "nl", "dev"), { recursive: true });
  const after = dataRoot(undefined, { XDG_DATA_HOME: link });

  expect(before).toBe(join(big, "nl", "dev"));
  expect(after).toBe(before);
  expect(forPeople(after, { HOME: link })).toBe("~/nl/dev");
});

test("~ is expanded without a shell", () => {
  expect(dataRoot(undefined, { NL_DATA_DIR: "~/nl", HOME: directory })).toBe(join(directory, "nl"));
});
