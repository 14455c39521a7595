import { expect, test } from "bun:test";
import { SCOPE_STOP_SIGNAL } from "../../engine/task-host/drivers/process/host-scope.ts";
import { descendantsOf, sendSignal } from "../../engine/task-host/drivers/process/process-table.ts";
import { processDriver } from "../support/requirements.ts";
import { commandLines } from "./process-list.ts";
import { Agent, taskRequest } from "./task-host.ts";
import { HostLab } from "./task-host-lab.ts";

/** systemd sends the scope's signal to every process of a task host. Other systems send SIGTERM. */
test.each([SCOPE_STOP_SIGNAL, "SIGTERM"] as const)(
  "a sandboxed task has its grace period and is interrupted when all processes get %s",
  async (signal) => {
    const lab = new HostLab(processDriver());
    try {
      const client = lab.connect();
      const agent = new Agent({
        connect: () => client,
        bootMillis: () => lab.bootMillis(),
        until: (holds) => lab.until(holds),
        exits: (code) => lab.exits(code),
        runsOn: lab.runsOn,
        tearDown: () => lab.tearDown(),
      });
      await agent.listed();
      agent.renew();
      const sleep = `sleep 3000.${process.pid}`;
      const save = 'trap "" TERM; sleep 0.2; exit 0';
      const request = taskRequest(["sh", "-c", `trap '${save}' TERM; ${sleep} & wait`]);
      await agent.start(request);
      await agent.phase(request.attemptId, "running");
      await lab.until(() => commandLines().includes(sleep));
      const host = lab.hostPid() ?? Number.NaN;

      for (const { pid } of [{ pid: host }, ...descendantsOf(host)]) sendSignal(pid, signal);

      expect(await agent.phase(request.attemptId, "exited")).toMatchObject({
        end: "drained",
        detail: "the node was shut down",
        exitCode: 0,
      });
    } finally {
      await lab.tearDown();
    }
  },
);
