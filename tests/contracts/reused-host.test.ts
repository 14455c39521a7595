import { afterEach, beforeEach, describe, expect, test } from "bun:test";
import { dirname } from "node:path";
import { $ } from "bun";
import { DEFAULT_IMAGE } from "../../engine/model/job-spec.ts";
import { hostDirectory } from "../../engine/model/node/host-directories.ts";
import { NO_PERMISSIONS } from "../../engine/model/node/permissions.ts";
import type { TaskRequest } from "../../engine/platform/task-host.ts";
import { TaskHosts } from "../../engine/task-host/client/task-hosts.ts";
import {
  markedProcesses,
  sendSignal,
} from "../../engine/task-host/drivers/process/process-table.ts";
import { marksOf } from "../../engine/task-host/drivers/process/sandbox.ts";
import { hostKeyOf } from "../../engine/task-host/server/host-key.ts";
import { writeSettings } from "../../engine/task-host/server/host-settings.ts";
import { isMissing } from "../support/requirements.ts";
import { commandLines } from "./process-list.ts";
import { Agent, taskRequest } from "./task-host.ts";
import { CURRENT_HOST, HostLab } from "./task-host-lab.ts";

/** When the loss of an element in a reused container is reported, none of its processes exists. */

/** Selects the host that runs from source, which a guest has too. */
const IDLE_MILLIS = 600_000;
const LONG_LEASE = { termAfterMillis: 3_600_000, killAfterMillis: 3_610_000 };
const EXPIRING = { termAfterMillis: 100, killAfterMillis: 200 };
const LOW_FOR_EVERY_DISK = 2 ** 52;

describe.skipIf(isMissing("docker"))("an element in a reused container", () => {
  let lab: HostLab;
  let agent: Agent;
  let hostPid: number;
  let element: TaskRequest;
  let sleep: string;

  const containers = async (...filters: readonly string[]): Promise<string> => {
    const all = [`label=nl.host=${hostKeyOf(lab.directory)}`, ...filters];
    return (await $`docker ps --all --quiet ${all.map((one) => `--filter=${one}`)}`.text()).trim();
  };
  const reused = (): Promise<string> => containers("label=nl.warm");
  const isRunning = (): boolean => commandLines().includes(`sleep ${sleep}`);

  /** Ends at once in a container of its own. Otherwise it ignores TERM, and has no marks. */
  async function startElement(): Promise<TaskRequest> {
    const script = `grep -q nl-starter /proc/1/comm || exit; trap '' TERM; env -i setsid sleep ${sleep}`;
    const request = taskRequest(["sh", "-c", `${script} & wait`], { killGraceMillis: 100 });
    expect(await agent.start({ ...request, array: "array" })).toMatchObject({ ok: true });
    await lab.until(() => isRunning() || agent.tasks.get(request.attemptId)?.phase === "exited");
    return request;
  }

  beforeEach(async () => {
    sleep = `${600 + Math.random()}`;
    lab = new HostLab("docker", { directoryName: hostDirectory(), idleMillis: IDLE_MILLIS });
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
    agent.renew(LONG_LEASE);
    while (!isRunning()) element = await startElement();
    await agent.phase(element.attemptId, "running");
  });

  afterEach(async () => {
    sendSignal(hostPid, "SIGCONT");
    agent.disconnect();
    await lab.tearDown();
    expect(await containers()).toBe("");
  });

  async function expectLoss(...ends: readonly string[]): Promise<void> {
    const { end } = await agent.phase(element.attemptId, "exited");
    expect(isRunning()).toBe(false);
    expect(ends).toContain(end ?? "");
  }

  /** A stopped starter does not notice that its input has closed. */
  const stopStarter = async () => $`docker kill --signal STOP ${await reused()}`.quiet();

  test("ends with the lease", async () => {
    agent.renew(EXPIRING);

    await expectLoss("lease-lost");
  });

  test("ends with its host, even before another host starts", async () => {
    agent.disconnect();

    await lab.killHost();

    await lab.until(() => !isRunning());
    await new Agent(lab).listed();
  });

  test("is killed by the next host, if its starter has not ended it", async () => {
    await stopStarter();

    await lab.killHost();

    await expectLoss("agent-fault");
  });

  test("is killed by the agent, if its host is frozen when the lease ends", async () => {
    const waiting = taskRequest(["sleep", "600"], { onLost: "wait", killGraceMillis: 0 });
    await agent.start(waiting);
    await agent.phase(waiting.attemptId, "running");

    process.kill(hostPid, "SIGSTOP");
    agent.renew(EXPIRING);

    // The other task keeps the host alive, and with it the starter's input.
    await lab.until(() => !isRunning());
    process.kill(hostPid, "SIGCONT");
    await expectLoss("agent-fault", "lease-lost");
    expect(agent.tasks.get(waiting.attemptId)?.phase).toBe("running");
  });

  test("is stopped if it fills a low disk, unlike an element that writes nothing", async () => {
    const settings = { choice: "docker", plainFor: "nobody", defaultImage: DEFAULT_IMAGE } as const;
    writeSettings(lab.directory, { ...settings, minFreeBytes: LOW_FOR_EVERY_DISK });
    const fill = "head -c 70000000 /dev/zero >/work/out; exec sleep 600";
    const script = `grep -q nl-starter /proc/1/comm || exit; ${fill}`;
    const request = taskRequest(["sh", "-c", script], { artifacts: ["none"] });

    await agent.start({ ...request, array: "array" });

    expect((await agent.phase(request.attemptId, "exited")).end).toBe("output-limit");
    expect(agent.tasks.get(element.attemptId)?.phase).toBe("running");
  });

  test("is not among the processes that a probe of an earlier release kills", async () => {
    const starter = await $`docker inspect --format {{.State.Pid}} ${await reused()}`.text();

    expect(markedProcesses(marksOf({}))).not.toContain(Number(starter));
  });

  test("is lost, not failed, if the daemon stops its container", async () => {
    await $`docker stop ${await reused()}`.quiet().nothrow();

    await expectLoss("agent-fault");
  });
});
