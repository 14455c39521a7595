import { afterAll, expect, test } from "bun:test";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { writeProcessFile } from "../../data-root/process-file.ts";
import { planAdoption } from "./adoption.ts";
import type { NodeFlags } from "./messages.ts";
import { NodeService } from "./node-service.ts";

const root = mkdtempSync(join(tmpdir(), "nl-adoption-"));
afterAll(() => rmSync(root, { recursive: true }));
writeFileSync(join(root, "agent"), "echo started; read -r line");

/** Plans for a process with the command line and environment of an agent. */
async function plan(flags: string, env: Record<string, string>, given: NodeFlags = {}) {
  const directory = mkdtempSync(join(root, "node-"));
  const words = ["/bin/sh", "agent", "--dir", directory, ...flags.split(" ")];
  await using agent = Bun.spawn(words, { cwd: root, env, stdin: "pipe" });
  await agent.stdout.getReader().read();
  writeProcessFile(join(directory, "agent.json"), agent.pid);
  return planAdoption(directory, { service: new NodeService("nl", directory), given });
}

test("an adopted node keeps its settings, with absolute paths", async () => {
  const flags = "--label a=1 --label b=2 --no-campaign --listen 127.0.0.1:1 --record raft.bin";

  expect(await plan(flags, { NL_CONFIG: "node.yaml" })).toEqual({
    ok: true,
    value: {
      label: ["a=1", "b=2"],
      "no-campaign": true,
      record: join(root, "raft.bin"),
      config: join(root, "node.yaml"),
    },
  });
});

test("a setting in the agent's environment must be given again, or dropped", async () => {
  const env = { NL_KEEP_JOBS: "90d" };

  expect(await plan("--slots 2", env)).toMatchObject({
    error: { problem: expect.stringContaining("NL_KEEP_JOBS") },
  });
  expect(await plan("--slots 2", env, { "keep-jobs": "" })).toMatchObject({ ok: true });
});

test("a node of nl up is not adopted", () => {
  const directory = join(root, "dev/n1");
  mkdirSync(directory, { recursive: true });
  writeFileSync(join(root, "dev/cluster.json"), "{}");

  const planned = planAdoption(directory, { service: new NodeService("nl", directory), given: {} });

  expect(planned).toMatchObject({ error: { problem: "which nl up manages" } });
});
