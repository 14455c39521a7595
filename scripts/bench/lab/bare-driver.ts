import { mkdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import type { AttemptId } from "../../../engine/model/ids.ts";
import { DockerDriver } from "../../../engine/task-host/drivers/docker/docker-driver.ts";
import { Cgroups } from "../../../engine/task-host/drivers/process/cgroups.ts";
import { ProcessDriver } from "../../../engine/task-host/drivers/process/process-driver.ts";
import { unshareSandbox } from "../../../engine/task-host/drivers/process/unshare.ts";
import { EMPTY_SANDBOX, type TaskDriver } from "../../../engine/task-host/drivers/task-driver.ts";
import { benchSpec, freshId } from "./payload.ts";
import { need } from "./running-cluster.ts";

const HOST_KEY = "nlbench";

export type BareDriver = { readonly run: () => Promise<number> };

/** An nl driver without a cluster; null if it cannot run here. */
export async function openBareDriver(
  name: "docker" | "process",
  directory: string,
): Promise<BareDriver | null> {
  mkdirSync(directory, { recursive: true, mode: 0o700 });
  const driver: TaskDriver =
    name === "docker"
      ? new DockerDriver({ hostKey: HOST_KEY, directory })
      : new ProcessDriver({
          sandbox: unshareSandbox(),
          cgroups: Cgroups.open(HOST_KEY),
          hostDirectory: directory,
        });
  const { runsUnnamed } = await driver.probe();
  return runsUnnamed ? { run: () => runOnce(driver, directory) } : null;
}

/** Milliseconds from the request to start `true` until its exit is known. */
async function runOnce(driver: TaskDriver, directory: string): Promise<number> {
  const attemptId = `${freshId()}.1` as AttemptId;
  const own = join(directory, attemptId);
  mkdirSync(own, { mode: 0o700 });
  const from = performance.now();
  const task = need(
    await driver.start(
      {
        attemptId,
        fence: 1,
        clusterId: "bench",
        spec: benchSpec("true", ["true"]),
        directory: own,
        env: {},
        onOutput: () => undefined,
        ...EMPTY_SANDBOX,
      },
      { mayStart: () => true, signal: new AbortController().signal },
    ),
  );
  const { exitCode } = await task.exited;
  const millis = performance.now() - from;
  await driver.remove(attemptId);
  rmSync(own, { recursive: true, force: true });
  if (exitCode !== 0) throw new Error(`true exited with ${exitCode}`);
  return millis;
}
