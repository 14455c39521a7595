import { afterAll, beforeAll, expect, test } from "bun:test";
import { mkdirSync, mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { clientDirectory } from "../data-root/cluster-file.ts";
import { leaderFirst, rememberLeader } from "./last-leader.ts";

const ADDRESSES = ["127.0.0.1:1", "127.0.0.1:2", "127.0.0.1:3"];
let root = "";

beforeAll(() => {
  root = mkdtempSync(join(tmpdir(), "nl-leader-"));
});
afterAll(() => rmSync(root, { recursive: true, force: true }));

test("the order is unchanged if no leader is cached or the cache is not writable", () => {
  rememberLeader(root, "127.0.0.1:3");
  expect(leaderFirst(root, ADDRESSES)).toEqual(ADDRESSES);
});

test("the last leader is tried first unless it is not running", () => {
  mkdirSync(clientDirectory(root));
  rememberLeader(root, "127.0.0.1:2");
  rememberLeader(root, "127.0.0.1:3");

  expect(leaderFirst(root, ADDRESSES)).toEqual(["127.0.0.1:3", "127.0.0.1:1", "127.0.0.1:2"]);
  expect(leaderFirst(root, ["127.0.0.1:1"])).toEqual(["127.0.0.1:1"]);
  expect(readdirSync(clientDirectory(root))).toEqual(["leader"]);
});
