import { afterAll, expect, test } from "bun:test";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { UnixMillis } from "../../model/ids.ts";
import { ScrubFile } from "./scrub-file.ts";

const directory = mkdtempSync(join(tmpdir(), "nl-scrub-"));
afterAll(() => rmSync(directory, { recursive: true }));

test("the position of the scrub survives a restart", () => {
  const position = { startedAt: 5 as UnixMillis, cursor: "17", lastId: "a.pack" };

  new ScrubFile(directory).save(position);

  expect(new ScrubFile(directory).load()).toEqual(position);
});

test.each(["", "null", '{"startedAt":5}'])("the damaged position %j starts a new pass", (text) => {
  writeFileSync(join(directory, "scrub.json"), text);

  expect(new ScrubFile(directory).load()).toBeNull();
});
