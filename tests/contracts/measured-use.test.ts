import { afterAll, expect, test } from "bun:test";
import { homedir, userInfo } from "node:os";
import type { JobSpec } from "../../engine/model/job-spec.ts";
import { DockerDriver } from "../../engine/task-host/drivers/docker/docker-driver.ts";
import { bubblewrapSandbox } from "../../engine/task-host/drivers/process/bubblewrap.ts";
import { Cgroups } from "../../engine/task-host/drivers/process/cgroups.ts";
import { plainSandbox } from "../../engine/task-host/drivers/process/plain.ts";
import { ProcessDriver } from "../../engine/task-host/drivers/process/process-driver.ts";
import type { Sandbox } from "../../engine/task-host/drivers/process/sandbox.ts";
import { unshareSandbox } from "../../engine/task-host/drivers/process/unshare.ts";
import type { TaskLaunch } from "../../engine/task-host/drivers/task-driver.ts";
import { isMissing } from "../support/requirements.ts";
import { DriverLab, firstOutput } from "./driver-lab.ts";
import { expectKnownLoad, KNOWN_LOAD } from "./known-load.ts";

/** `task-driver-user.test.ts` runs the same load as an ordinary user, without a cgroup. */

const MIB = 1024 * 1024;
const hostKey = `measured-${process.pid}`;
const cgroups = Cgroups.open(hostKey);
const resources = { cpuMillis: 1000, memoryBytes: 512 * MIB, pids: 32 };

const processLab = (sandbox: Sandbox) =>
  new DriverLab((hostDirectory) => new ProcessDriver({ sandbox, cgroups, hostDirectory }));

const docker = new DriverLab((directory) => new DockerDriver({ hostKey, directory }));
const plain = processLab(plainSandbox());
const { username: name, uid, gid } = userInfo();
const account = { name, uid, gid, home: homedir(), principal: "user/alice", needsAdmin: true };

type Case = readonly [
  DriverLab["driver"]["name"] | "here",
  DriverLab,
  Partial<JobSpec>,
  Partial<TaskLaunch>,
];

const CASES: Case[] = [
  ["unshare", processLab(unshareSandbox()), {}, {}],
  ["plain", plain, {}, {}],
  ["here", plain, { here: "/" }, { account }],
  ["bubblewrap", processLab(bubblewrapSandbox()), {}, {}],
  ["docker", docker, {}, {}],
];

const isSkipped = (name: Case[0]): boolean =>
  name !== "plain" && name !== "here" && isMissing(name);

afterAll(async () => {
  for (const [, lab] of CASES) lab.remove();
  await cgroups?.removeAll();
});

for (const [name, lab, spec, launch] of CASES) {
  const title = `${name} reports 200 MiB and one second of CPU within 20 percent`;
  test.concurrent.skipIf(isSkipped(name))(title, async () => {
    const run = (script: string) => lab.run(["sh", "-c", script], { resources, ...spec }, launch);
    const empty = await run(":");

    expectKnownLoad(await run(KNOWN_LOAD), empty.exit.cpuTimeMillis ?? 0);
  });
}

const limiting = CASES.filter(
  ([name]) => (name === "docker" && !isSkipped(name)) || (name === "plain" && cgroups),
);

test.concurrent.each(limiting)("%s reports live use and throttling", async (_name, lab) => {
  const script = "echo up; while :; do :; done";
  const limited = { resources: { ...resources, cpuMillis: 100 } };
  const started = await lab.start(["sh", "-c", script], limited);
  await firstOutput(started);

  let live = started.task.usage();
  while (!live.cpuUsedMillis || !live.throttledMillis) {
    await Bun.sleep(50);
    live = started.task.usage();
  }
  await started.task.kill();
  const { exit } = await lab.end(started);

  expect(live.cpuUsedMillis).toBeLessThan(250);
  expect(live.memoryUsedBytes).toBeWithin(1, 32 * MIB);
  expect(exit.throttledMillis).toBeGreaterThanOrEqual(live.throttledMillis);
});
