import { afterEach, beforeEach, describe, expect, test } from "bun:test";
import { existsSync } from "node:fs";
import { appendFile, mkdir, mkdtemp, readFile, rename, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import type { UnixMillis } from "../../model/ids.ts";
import type { Timers } from "../../platform/timers.ts";
import { type AuditRecord, verifyAuditFile } from "./audit-chain.ts";
import { AuditFile, auditFilesOf } from "./audit-file.ts";
import { DenialCounts } from "./denial-counts.ts";

/** Timers never fire: the tests flush explicitly. */
const timers: Timers = { after: () => () => {}, soon: () => {} };

let directory: string;
let path: string;
const failures: string[] = [];

beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), "nl-audit-"));
  path = join(directory, "audit", "applied.jsonl");
  failures.length = 0;
});
afterEach(() => rm(directory, { recursive: true }));

const open = (maxBytes?: number): AuditFile =>
  new AuditFile({
    path,
    timers,
    onFailed: (reason) => failures.push(reason),
    ...(maxBytes === undefined ? {} : { maxBytes }),
  });

async function written(...names: string[]): Promise<void> {
  const file = open();
  for (const what of names) file.add({ what });
  await file.flush();
}

const linesOf = async (): Promise<string[]> => (await readFile(path, "utf8")).trim().split("\n");

describe("an audit file", () => {
  test("continues after a restart, even after a partial last line", async () => {
    await written("one", "two");
    await appendFile(path, '{"what":"thr');

    const again = open();
    again.add({ what: "three" });
    await again.flush();

    expect(again.newest).toEqual({ what: "two" });
    expect((await linesOf()).map((line) => JSON.parse(line).what)).toEqual([
      ...[undefined, "one", "two", "three"],
    ]);
    expect(await verifyAuditFile(path, null)).toMatchObject({ kind: "whole", lines: 4 });
    expect(failures).toEqual([]);
  });

  test("keeps its content if it could not be opened at first", async () => {
    await written("one", "two");
    const elsewhere = join(directory, "elsewhere");
    await rename(dirname(path), elsewhere);
    await writeFile(dirname(path), "no directory");

    const again = open();
    again.add({ what: "three" });
    await again.flush();
    await rm(dirname(path));
    await rename(elsewhere, dirname(path));
    await again.flush();

    expect(failures).toHaveLength(1);
    expect((await linesOf()).map((line) => JSON.parse(line).what)).toEqual([
      ...[undefined, "one", "two", "three"],
    ]);
    expect(await verifyAuditFile(path, null)).toMatchObject({ kind: "whole", lines: 4 });
  });

  test("continues if the file was removed between two failed writes", async () => {
    const file = open();
    await rm(dirname(path), { recursive: true });
    file.add({ what: "one" });
    await file.flush();
    await mkdir(dirname(path));
    await file.flush();

    expect(failures).toHaveLength(1);
    expect(await verifyAuditFile(path, null)).toMatchObject({ kind: "whole", lines: 2 });
  });

  test("shows where a line was changed, removed or inserted", async () => {
    await written("one", "two", "three");
    const [begin = "", one = "", two = "", three = ""] = await linesOf();
    const verify = async (...lines: string[]) => {
      await writeFile(path, `${lines.join("\n")}\n`);
      return verifyAuditFile(path, null);
    };

    expect(await verify(begin, one, two.replace("two", "2"), three)).toEqual({
      kind: "broken",
      line: 3,
    });
    expect(await verify(begin, two, three)).toEqual({ kind: "broken", line: 2 });
    expect(await verify(begin, one, one, two, three)).toEqual({ kind: "broken", line: 3 });
    expect(await verify(begin, one, "hello")).toEqual({ kind: "broken", line: 3 });
    expect(await verify(begin, one, two, three)).toMatchObject({ kind: "whole" });
  });

  test("is rotated over a few files, each chained to the previous one", async () => {
    const file = open(1_000);
    for (let i = 0; i < 100; i++) {
      file.add({ what: `number ${i}` });
      await file.flush();
    }

    let last: string | null = null;
    for (const one of auditFilesOf(path)) {
      const found = await verifyAuditFile(one, last);
      expect(found.kind).toBe("whole");
      last = found.kind === "whole" ? found.last : null;
    }
    expect(existsSync(`${path}.5`)).toBe(false);
    expect((await linesOf()).at(-1)).toContain("number 99");
  });

  test("records how many lines were dropped", async () => {
    const file = open();
    for (let i = 0; i < 20_010; i++) file.add({ i });
    await file.flush();

    expect((await linesOf()).filter((line) => line.includes("gap"))).toMatchObject([
      expect.stringContaining('"lost":10'),
    ]);
  });
});

test("denials produce two lines a minute per caller, and one more for all excess callers", () => {
  const lines: AuditRecord[] = [];
  const add = (record: AuditRecord) => lines.push(record);
  const counts = new DenialCounts({ timers, now: () => 0 as UnixMillis, add });
  const reject = (by: string, what = "Jobs/SubmitJob") =>
    counts.note({ by, what, code: "forbidden" });

  for (let i = 0; i < 999; i++) reject("user/eve");
  reject("user/eve", "Access/SetUser");
  for (let i = 0; i < 1_000; i++) reject(`user/eve-${i}`);
  const soon = lines.length;
  counts.flush();

  expect(soon).toBe(101);
  expect(lines.slice(soon)).toMatchObject([
    { by: "user/eve", what: "Jobs/SubmitJob, Access/SetUser", count: 999 },
    { by: "others", count: 900 },
  ]);
});
