import { hostname } from "node:os";
import type { Client } from "../../engine/client/client.ts";
import { ownUser } from "../agent/settings/account-flags.ts";
import { Interrupted } from "../cli/interrupted.ts";
import { NlFailure, nlFailure, orFail } from "../cli/nl-failure.ts";
import { shellWord } from "../cli/program-name.ts";
import type { World } from "../cli/world.ts";
import type { HostNode } from "../cluster/add/host-node.ts";
import { awaitTestJob, submitTestJob } from "../cluster/add/run-test-job.ts";
import { findLocalWorker } from "./local-worker.ts";
import { workerCommand } from "./worker-directory.ts";

type Test = {
  readonly client: Client;
  readonly host: HostNode;
  readonly world: World;
  readonly timeoutMillis: number;
};

/** Checks that a job with `here` runs on the worker under this account. Returns what happened. */
export async function testWorker(nodeId: string, test: Test): Promise<string> {
  const { client, host, world, timeoutMillis } = test;
  const { name, uid } = ownUser();
  const command = ["sh", "-c", `test "$(id -u)" = ${uid}`];
  const jobId = await submitTestJob(client, nodeId, { command, here: "/", machine: hostname() });
  try {
    const outcome = await awaitTestJob(client, {
      jobId,
      nodeId,
      signal: AbortSignal.any([world.interrupted, AbortSignal.timeout(timeoutMillis)]),
      isNew: false,
      needsDriver: true,
      readDrivers: () => host.drivers(),
    });
    const hasRun = jobId !== null && orFail(await client.getJob(jobId)).job?.state === "completed";
    return hasRun ? `ran a test job as ${name}` : `${nodeId} ${outcome}`;
  } catch (cause) {
    if (!(cause instanceof NlFailure)) throw cause;
    const stop = `${nodeId} keeps running; to stop it: ${workerCommand("down", host.directory, world.env)}`;
    if (world.interrupted.aborted) throw new Interrupted(stop);
    const { code, message, hint } = cause.error;
    if (findLocalWorker(host)?.isRunning) throw nlFailure(code, message, `${hint}; ${stop}`);
    const doctor = `see: nl doctor --dir ${shellWord(host.directory)}`;
    throw nlFailure("refused", `${nodeId} has exited`, doctor);
  } finally {
    if (jobId !== null) await client.cancelJob(jobId);
  }
}
