import { afterEach, beforeEach, expect, test } from "bun:test";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { AttemptId } from "../../model/ids.ts";
import {
  attemptDirectory,
  hostDirectory,
  nextHostDirectory,
} from "../../model/node/host-directories.ts";
import { JOURNAL_FILE } from "../tasks/journal.ts";
import { beginsOnlyHere } from "./other-hosts.ts";

const ATTEMPT = "aaaaaaaaaaaa.1" as AttemptId;
let node = "";
const directoryOf = (protocol?: number): string => join(node, hostDirectory(protocol));

beforeEach(() => {
  node = mkdtempSync(join(tmpdir(), "nl-node-"));
  for (const directory of [directoryOf(1), directoryOf()]) mkdirSync(directory);
});
afterEach(() => rmSync(node, { recursive: true, force: true }));

test("an attempt may have started in another host, or start in a newer one", () => {
  expect(beginsOnlyHere(directoryOf(), ATTEMPT)).toBe(true);
  expect(beginsOnlyHere(directoryOf(1), ATTEMPT)).toBe(false);

  mkdirSync(attemptDirectory(directoryOf(1), ATTEMPT), { recursive: true });

  expect(beginsOnlyHere(directoryOf(), ATTEMPT)).toBe(false);
});

test("a host that was replaced within its version leaves new attempts to its successor", () => {
  const successor = join(node, nextHostDirectory(hostDirectory()) ?? "");
  mkdirSync(successor);

  expect(beginsOnlyHere(directoryOf(), ATTEMPT)).toBe(false);
  expect(beginsOnlyHere(successor, ATTEMPT)).toBe(true);
});

test("an attempt that left only a journal record may have started", () => {
  writeFileSync(join(directoryOf(1), JOURNAL_FILE), JSON.stringify([{ attemptId: ATTEMPT }]));

  expect(beginsOnlyHere(directoryOf(), ATTEMPT)).toBe(false);
});
