import { expect, test } from "bun:test";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { bunTimers } from "../../engine/node/bun-platform.ts";
import { AuditFile } from "../../engine/security/audit/audit-file.ts";
import type { World } from "../cli/world.ts";
import { auditTail } from "./audit-tail.ts";

test("the newest lines include the previous file just after a rotation", async () => {
  const directory = await mkdtemp(join(tmpdir(), "nl-audit-tail-"));
  const path = join(directory, "audit", "applied.jsonl");
  const timers = bunTimers();
  const file = new AuditFile({ path, timers, maxBytes: 1, onFailed: () => undefined });
  for (const index of [1, 2, 3, 4]) {
    file.add({ index, at: `2026-01-01T00:00:0${index}.000Z`, by: "user/ann", what: "submit" });
    await file.flush();
  }
  let printed = "";
  const out = (text: string): void => {
    printed += text;
  };
  const flags = { dir: directory, lines: 2, output: "name" };

  const args = { ...flags, positionals: [], jobCommand: [] };
  await auditTail.start(args, {
    env: {},
    out,
    err: out,
    interrupted: new AbortController().signal,
  } as unknown as World);

  expect(printed).toBe("3\n4\n");
  await rm(directory, { recursive: true });
});
