import { afterAll, expect, test } from "bun:test";
import { mkdtempSync, readdirSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { ok } from "../lib/result.ts";
import { LogCopy, readLogTail } from "./node-log.ts";

const directory = mkdtempSync(join(tmpdir(), "nl-log-"));
afterAll(() => rmSync(directory, { recursive: true }));

test("a copy of the log stays small, and is read in whole lines across its rotation", async () => {
  const lines = Array.from({ length: 70 }, (_, i) => `${i}`.padEnd(100_000, "."));
  const copy = new LogCopy();
  copy.write("early\n");
  copy.start(directory);
  const first = await readLogTail(directory, 5);

  for (const line of lines) copy.write(`${line}\n`);

  expect(first).toEqual(ok({ lines: ["early"], note: "" }));
  expect(await readLogTail(directory, 10)).toEqual(ok({ lines: lines.slice(-10), note: "" }));
  expect(await readLogTail(directory, 70)).toEqual(
    ok({ lines: lines.slice(-20), note: expect.stringContaining("only the last 2 MiB") }),
  );
  const sizes = readdirSync(directory).map((name) => statSync(join(directory, name)).size);
  expect(sizes.map((size) => size < 2_200_000)).toEqual([true, true]);
});
