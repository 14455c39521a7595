import { expect, test } from "bun:test";
import { existsSync } from "node:fs";
import { ok, type Result } from "../../engine/lib/result.ts";
import type { AttemptId } from "../../engine/model/ids.ts";
import type { TaskHosts } from "../../engine/task-host/client/task-hosts.ts";
import { Agent, taskRequest } from "./task-host.ts";
import { isProcessRunning } from "./task-host-lab.ts";
import { UpgradedNode } from "./upgraded-node.ts";

test("a task of an older host runs to completion and never starts twice", async () => {
  const node = await UpgradedNode.create();
  const before = new Agent(node.older);
  const old = taskRequest(["sh", "-c", "echo begun; exec sleep 600"]);
  await before.listed();
  before.renew();
  await before.start(old);
  await before.phase(old.attemptId, "running");
  before.disconnect();

  const agent = new Agent(node);
  await agent.listed();
  const listed = agent.tasks.get(old.attemptId)?.phase;
  agent.renew();
  const again = await agent.start(old);
  const other = await agent.start({ ...old, fence: old.fence + 1 });
  const fresh = taskRequest(node.exits(3));
  await agent.start(fresh);
  await agent.phase(fresh.attemptId, "exited");
  const atOlder = new Agent(node.older);
  await atOlder.listed();
  atOlder.disconnect();

  expect(listed).toBe("running");
  expect([again.ok, other.ok]).toEqual([true, false]);
  expect([...atOlder.tasks.keys()]).toEqual([old.attemptId]);

  expect((await agent.stop(old.attemptId, "cancelled")).ok).toBe(true);
  expect((await agent.phase(old.attemptId, "exited")).end).toBe("cancelled");
  // The older host exits after its last task, whose output can still be read and removed.
  await node.until(() => node.older.hostPid() === null);
  expect(await readOutputText(node.hosts, old.attemptId)).toBe("begun\n");
  expect((await agent.remove(old.attemptId)).ok).toBe(true);
  await node.until(() => node.older.hostPid() === null);
  const next = new Agent(node);
  await next.listed();
  expect([...next.tasks.keys()]).toEqual([fresh.attemptId]);
  await node.tearDown();
});

test("a host that missed its scope is replaced once that is available, and its task runs on", async () => {
  const node = new UpgradedNode();
  const scope = Promise.withResolvers<Result<void, string>>();
  const hasMissedScope = (pid: number): boolean => pid === node.own.hostPid();
  node.checks = { ...node.checks, hasMissedScope, tryScope: () => scope.promise };
  const agent = new Agent(node);
  const old = taskRequest(["sh", "-c", "exec sleep 600"]);
  await agent.listed();
  agent.renew();
  await agent.start(old);
  await agent.phase(old.attemptId, "running");

  const replaced = node.own.hostPid() ?? 0;
  agent.events.length = 0;
  agent.tasks.clear();
  scope.resolve(ok(undefined));
  await agent.listed();
  const listed = agent.tasks.get(old.attemptId)?.phase;
  agent.renew();
  const fresh = taskRequest(node.exits(3));
  await Promise.all([agent.start(old), agent.start(fresh)]);
  await agent.phase(fresh.attemptId, "exited");
  const atSuccessor = new Agent(node.successor);
  await atSuccessor.listed();
  atSuccessor.disconnect();

  expect(listed).toBe("running");
  expect([...atSuccessor.tasks.keys()]).toEqual([fresh.attemptId]);

  await agent.stop(old.attemptId, "cancelled");
  await agent.phase(old.attemptId, "exited");
  await agent.remove(old.attemptId);
  await node.until(() => !isProcessRunning(replaced));
  await new Agent(node).listed();
  expect(existsSync(node.own.directory)).toBe(false);
  await node.tearDown();
});

test.each([
  ["an older protocol", "older"],
  ["another build", "own"],
] as const)("input that arrives as the agent starts reaches a host of %s", async (_, name) => {
  const node = new UpgradedNode();
  const before = new Agent(node[name]);
  const reader = taskRequest(["cat"], { interactive: true });
  const { attemptId } = reader;
  await before.listed();
  before.renew();
  await before.start(reader);
  await before.phase(attemptId, "running");
  before.disconnect();
  const outdated = node[name].hostPid();
  node.checks = { ...node.checks, runsAnotherExecutable: (pid) => pid === outdated };

  const agent = new Agent(node);
  const chunk = { attemptId, offset: 0, data: Buffer.from("rows"), end: true };
  const taken = await node.hosts.writeInput(chunk);

  expect(taken).toMatchObject({ ok: true, value: { offset: 4 } });
  expect((await agent.phase(attemptId, "exited")).exitCode).toBe(0);
  expect(await readOutputText(node.hosts, attemptId)).toBe("rows");
  await node.tearDown();
});

async function readOutputText(hosts: TaskHosts, attemptId: AttemptId): Promise<string> {
  const request = { attemptId, offset: 0, tailBytes: 0, follow: false, holds: false };
  const signal = AbortSignal.timeout(30_000);
  let text = "";
  for await (const { data } of hosts.read({ ...request, signal })) text += Buffer.from(data);
  return text;
}
