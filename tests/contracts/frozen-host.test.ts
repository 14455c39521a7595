import { afterEach, expect, test } from "bun:test";
import { dirname } from "node:path";
import type { DriverChoice, JobSpec } from "../../engine/model/job-spec.ts";
import { hostDirectory } from "../../engine/model/node/host-directories.ts";
import { NO_PERMISSIONS } from "../../engine/model/node/permissions.ts";
import type { TaskRequest } from "../../engine/platform/task-host.ts";
import { TaskHosts } from "../../engine/task-host/client/task-hosts.ts";
import {
  descendantsOf,
  processName,
  sendSignal,
} from "../../engine/task-host/drivers/process/process-table.ts";
import { isMissing } from "../support/requirements.ts";
import { runsTier } from "../support/tier.ts";
import { commandLines } from "./process-list.ts";
import { Agent, taskRequest } from "./task-host.ts";
import { CURRENT_HOST, HostLab } from "./task-host-lab.ts";

const DRIVERS: DriverChoice[] =
  runsTier("release") && !isMissing("docker") ? ["process", "docker"] : ["process"];

let lab: HostLab;
let agent: Agent;
let hostPid: number;

afterEach(async () => {
  sendSignal(hostPid, "SIGCONT");
  agent.disconnect();
  await lab.tearDown();
});

async function startNode(driver: DriverChoice): Promise<void> {
  lab = new HostLab(driver, { directoryName: hostDirectory() });
  const hosts = new TaskHosts({
    directory: dirname(lab.directory),
    command: (directory) => lab.commandFor(directory),
    permissions: NO_PERMISSIONS,
    logger: { log: () => undefined },
    checks: CURRENT_HOST,
  });
  agent = new Agent(Object.assign(Object.create(lab), { connect: () => hosts }));
  await agent.listed();
  await lab.until(() => lab.hostPid() !== null);
  hostPid = lab.hostPid() ?? Number.NaN;
  agent.renew();
}

const isRunning = ({ spec }: TaskRequest): boolean =>
  commandLines().includes(spec.command.slice(2).join(" "));

/** Its program has none of the task's variables. */
async function startTask(
  spec: Partial<JobSpec> = {},
  sharing: Pick<TaskRequest, "array" | "backlog"> = {},
): Promise<TaskRequest> {
  const request = taskRequest(["env", "-i", "/bin/sleep", `${600 + Math.random()}`], spec);
  await agent.start({ ...request, ...sharing });
  await agent.phase(request.attemptId, "running");
  await lab.until(() => isRunning(request));
  return request;
}

function freezeAndExpire(): void {
  process.kill(hostPid, "SIGSTOP");
  agent.renew({ termAfterMillis: 100, killAfterMillis: 200 });
}

test.each(DRIVERS)(
  "the agent ends a frozen host and its %s task with the lease",
  async (driver) => {
    await startNode(driver);
    const request = await startTask();

    freezeAndExpire();

    const { end } = await agent.phase(request.attemptId, "exited");
    expect(["agent-fault", "lease-lost"]).toContain(end ?? "");
    expect(isRunning(request)).toBe(false);
    expect(lab.hostPid()).not.toBe(hostPid);
  },
);

test.each(DRIVERS)("a frozen host keeps a %s task that outlives the lease", async (driver) => {
  await startNode(driver);
  const due = await Promise.all([startTask(), startTask({}, { array: "array" })]);
  const waiting = await startTask({ onLost: "wait" });

  freezeAndExpire();
  await lab.until(() => !due.some(isRunning));
  process.kill(hostPid, "SIGCONT");

  // A container that was removed has no exit status.
  const ends = ["lease-lost", ...(driver === "docker" ? ["agent-fault"] : [])];
  for (const { attemptId } of due) {
    expect(ends).toContain((await agent.phase(attemptId, "exited")).end ?? "");
  }
  expect(isRunning(waiting)).toBe(true);
  expect(lab.hostPid()).toBe(hostPid);
});

test.skipIf(isMissing("root", "perl"))(
  "a backlog ends with the lease, next to an element that outlives it",
  async () => {
    await startNode("process");
    const sharing = { backlog: "user/alice" };
    const short = { ...taskRequest(["true"]), ...sharing };
    await agent.start(short);
    await agent.phase(short.attemptId, "exited");
    const due = await startTask({}, sharing);
    const starters = descendantsOf(hostPid).filter(({ pid }) => processName(pid) === "nl-starter");
    const waiting = await startTask({ onLost: "wait" }, { array: "array" });

    freezeAndExpire();
    await lab.until(() => !isRunning(due));

    expect(starters).toHaveLength(1);
    expect(isRunning(waiting)).toBe(true);
  },
);
