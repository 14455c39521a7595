import { expect, test } from "bun:test";
import { PassThrough } from "node:stream";
import type Dockerode from "dockerode";
import { BackgroundReports } from "./init/background-reports.ts";
import { ExitDelay } from "./init/exit-delay.ts";
import type { ContainerOutput } from "./output.ts";
import { containerTask } from "./task.ts";
import { DaemonWatch } from "./watch.ts";

const CONTAINERS = 1_000;

const usualParts = () => ({
  launch: { mounts: [], spec: { command: [] } },
  exitDelay: new ExitDelay("/nonexistent"),
  stopSignal: "TERM",
  wasDaemonDown: false,
  output: {
    ended: Promise.resolve(),
    isShort: true,
    reports: new BackgroundReports("key"),
    interrupt: () => undefined,
    finish: async () => "",
  } as unknown as ContainerOutput,
});

test("a daemon that keeps running retains no promise of a finished container", async () => {
  const docker = { getEvents: async () => events } as unknown as Dockerode;
  const events = new PassThrough();
  const watch = new DaemonWatch();
  const kept: WeakRef<object>[] = [];
  const runContainer = (): Promise<unknown> => {
    const result = { StatusCode: 0 };
    kept.push(new WeakRef(result));
    const container = {
      id: "none",
      wait: async () => result,
      inspect: async () => ({ State: { ExitCode: 0 }, HostConfig: {} }),
      stats: () => Promise.reject(new Error("no statistics")),
    } as unknown as Dockerode.Container;
    return containerTask({ ...usualParts(), docker, container, watch }).exited;
  };

  for (let count = 0; count < CONTAINERS; count++) await runContainer();
  const isCollected = (): boolean => {
    Bun.gc(true);
    return kept.filter((result) => result.deref()).length < CONTAINERS / 2;
  };
  // A timer keeps each for a second.
  let isFreed = false;
  for (let tries = 0; !isFreed && tries < 10; tries++) {
    await Bun.sleep(1_000);
    isFreed = isCollected();
  }

  expect(isFreed).toBe(true);
  events.end();
});

test.each([
  [3, { exitCode: 3, lostDetail: "" }],
  [137, { exitCode: null, lostDetail: "its container was removed by another program" }],
])("a container that is removed just after the exit code %d ends with %j", async (code, exit) => {
  const missing = () => Promise.reject({ statusCode: 404 });
  const container = {
    id: "none",
    wait: async () => ({ StatusCode: code }),
    inspect: missing,
    stats: missing,
  };

  const task = containerTask({
    ...usualParts(),
    docker: { getEvents: async () => new PassThrough() } as unknown as Dockerode,
    container: container as unknown as Dockerode.Container,
    watch: new DaemonWatch(),
  });

  expect(await task.exited).toMatchObject(exit);
});
