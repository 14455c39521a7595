import { afterEach, beforeEach, expect, test } from "bun:test";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { NodeId } from "../../engine/model/ids.ts";
import { createCluster } from "../../engine/node/create-cluster.ts";
import { readNodeAddresses } from "../../engine/node/node-addresses.ts";
import type { World } from "../cli/world.ts";
import { writeProcessFile } from "../data-root/process-file.ts";
import { joinOrMove } from "./join-or-move.ts";

const here = { rpcAddress: "127.0.0.1:4", httpAddress: "127.0.0.1:14" };
let parent = "";
let directory = "";

beforeEach(async () => {
  parent = mkdtempSync(join(tmpdir(), "nl-move-"));
  directory = join(parent, "made", "n1");
  await createCluster({
    directory: join(parent, "made"),
    name: "blue",
    user: "admin",
    nodes: [{ id: "n1" as NodeId, ...here }],
  });
});
afterEach(() => rmSync(parent, { recursive: true }));

test("the address of a running node cannot be changed", async () => {
  writeProcessFile(join(directory, "agent.json"), process.ppid);
  const flags = { listen: "127.0.0.1:5" };
  const args = { ...flags, positionals: [], jobCommand: [] };

  const moving = joinOrMove(directory, args, {} as World);

  await expect(moving).rejects.toThrow(`is running (pid ${process.ppid})`);
  expect(readNodeAddresses(directory)).toEqual({ ok: true, value: here });
});

test("the original join command still starts the node after a CA rotation", async () => {
  const token = `01234567.${"0".repeat(40)}.${"A".repeat(43)}`;
  const flags = { join: token };
  const args = { ...flags, positionals: [], jobCommand: [] };
  const again = () => joinOrMove(directory, args, {} as World);

  await expect(again()).rejects.toThrow("the token is for another cluster");
  writeFileSync(join(directory, "joined-by"), "01234567\n");

  await again();
});
