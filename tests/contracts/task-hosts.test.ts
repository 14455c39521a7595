import { expect, setDefaultTimeout, test } from "bun:test";
import type { AttemptId } from "../../engine/model/ids.ts";
import type { TaskHosts } from "../../engine/task-host/client/task-hosts.ts";
import { Agent, taskRequest } from "./task-host.ts";
import { UpgradedNode } from "./upgraded-node.ts";

// These tests start real processes, which is slow on a busy machine.
setDefaultTimeout(60_000);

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

async function readOutputText(hosts: TaskHosts, attemptId: AttemptId): Promise<string> {
  const request = { attemptId, offset: 0, tailBytes: 0, follow: false, holds: false };
  const signal = AbortSignal.timeout(10_000);
  let text = "";
  for await (const { data } of hosts.read({ ...request, signal })) text += Buffer.from(data);
  return text;
}
