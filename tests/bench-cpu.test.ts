import { expect, test } from "bun:test";
import { join } from "node:path";
import { treeCpuMillis } from "../scripts/bench/lab/up-cluster.ts";
import { isMissing } from "./support/requirements.ts";

const OWN_CGROUP = join(import.meta.dir, "../engine/task-host/drivers/process/own-cgroup.ts");
const TASK_MILLIS = 100;

const TASK = `while (process.cpuUsage().user < ${TASK_MILLIS * 1000});`;

/** Its task outlives the shell that started it, so the host cannot collect the task's time. */
const HOST = `import { leaveParentCgroup, removeOwnCgroup } from "${OWN_CGROUP}";
const key = "test-" + process.pid;
leaveParentCgroup(key, "/sys/fs/cgroup");
console.log("ready");
for await (const line of console) {
  if (line === "") break;
  await Bun.spawn(["sh", "-c", '"$@" &', "sh", process.execPath, "-e", line]).stdout.text();
  console.log("ended");
}
removeOwnCgroup(key, "/sys/fs/cgroup");`;

test.skipIf(isMissing("root"))(
  "a cluster's CPU time includes a task that nobody waited for",
  async () => {
    await using agent = Bun.spawn(["cat"], { stdin: "pipe" });
    await using host = Bun.spawn([process.execPath, "-e", HOST], { stdin: "pipe" });
    const cluster = { nodes: [{ id: "n1", agent: agent.pid, host: host.pid }] };
    const lines = host.stdout.getReader();
    await lines.read();
    const before = treeCpuMillis(cluster);

    await host.stdin.write(`${TASK}\n`);
    await host.stdin.flush();
    await lines.read();
    const after = treeCpuMillis(cluster);
    await host.stdin.end();
    await host.exited;

    expect(after - before).toBeGreaterThanOrEqual(TASK_MILLIS);
  },
);
