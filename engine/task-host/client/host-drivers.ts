import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { status as Code, credentials, Metadata } from "@grpc/grpc-js";
import { TaskHostClient } from "../../../proto/gen/nl/v1/task_host.ts";
import type { DriverStatus } from "../../platform/task-host.ts";
import { tryScope } from "../drivers/process/host-scope.ts";
import { socketAddress } from "../socket-path.ts";
import { decodeDriver } from "../wire.ts";
import { hello } from "./hello.ts";
import { spawnTaskHost } from "./spawn-task-host.ts";

const START_MILLIS_MAX = 30_000;
const POLL_MILLIS = 50;
const RESPONSE_MILLIS = 1_000;

/** The drivers as the host of this directory reports them; null if none responds. */
export async function hostDrivers(directory: string): Promise<readonly DriverStatus[] | null> {
  const response = await callOnce(directory, hello);
  return response.ok ? response.value.drivers.map(decodeDriver) : null;
}

/** Whether the host of this directory responds promptly. An older one may reject the call. */
export function hostResponds(directory: string): Promise<boolean> {
  return callOnce(directory, (wire) => {
    const { promise, resolve } = Promise.withResolvers<boolean>();
    wire.readUsage({}, new Metadata(), { deadline: Date.now() + RESPONSE_MILLIS }, (error) =>
      resolve(error?.code !== Code.DEADLINE_EXCEEDED && error?.code !== Code.UNAVAILABLE),
    );
    return promise;
  });
}

/**
 * The drivers of a temporary host in a systemd scope, where an ordinary user gets cgroups. Null if no
 * scope is available.
 */
export async function scopedHostDrivers(
  command: (directory: string) => readonly string[],
): Promise<readonly DriverStatus[] | null> {
  if (!(await tryScope()).ok) return null;
  const directory = mkdtempSync(join(tmpdir(), "nl-drivers-"));
  const host = spawnTaskHost(directory, command(directory));
  const deadline = performance.now() + START_MILLIS_MAX;
  try {
    while (host.ok && host.value.exitCode === null && performance.now() < deadline) {
      const drivers = await hostDrivers(directory);
      if (drivers !== null) return drivers;
      await Bun.sleep(POLL_MILLIS);
    }
    return null;
  } finally {
    if (host.ok) {
      host.value.ref();
      host.value.kill();
      await host.value.exited;
    }
    rmSync(directory, { recursive: true, force: true });
  }
}

function callOnce<T>(directory: string, call: (wire: TaskHostClient) => Promise<T>): Promise<T> {
  const address = socketAddress(directory);
  const wire = new TaskHostClient(address.target, credentials.createInsecure(), {
    "grpc.use_local_subchannel_pool": 1,
  });
  return call(wire).finally(() => {
    wire.close();
    address.close();
  });
}
