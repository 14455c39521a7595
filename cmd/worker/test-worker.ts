import { hostname } from "node:os";
import type { Client } from "../../engine/client/client.ts";
import { instanceOf } from "../../engine/model/node/instance.ts";
import { directoryInstance } from "../../engine/task-host/lease/machine-labels.ts";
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

const POLL_MILLIS = 200;

/** Checks that a job with `here` runs on the worker under this account. Returns what happened. */
export async function testWorker(nodeId: string, test: Test): Promise<string> {
  const { client, host, world, timeoutMillis } = test;
  const { name, uid } = ownUser();
  const command = ["sh", "-c", `test "$(id -u)" = ${uid}`];
  const signal = AbortSignal.any([world.interrupted, AbortSignal.timeout(timeoutMillis)]);
  await awaitOwnInstance(nodeId, test, signal);
  const fields = { command, here: "/", machine: hostname() };
  const jobId = await submitTestJob(client, nodeId, fields).catch(unlessForbidden);
  if (jobId === "forbidden") {
    return `${nodeId} ran no job: it takes new jobs only from your credentials with the admin role`;
  }
  try {
    const outcome = await awaitTestJob(client, {
      jobId,
      nodeId,
      signal,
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

/** An administrator's worker takes no job from her other credentials (ADR-0139). */
function unlessForbidden(cause: unknown): "forbidden" {
  if (cause instanceof NlFailure && cause.error.code === "forbidden") return "forbidden";
  throw cause;
}

/** Until then, the test job could succeed on the machine from which this one was cloned. */
async function awaitOwnInstance(nodeId: string, test: Test, signal: AbortSignal): Promise<void> {
  const { client, host, world } = test;
  const own = directoryInstance(host.directory);
  for (; ; await Bun.sleep(POLL_MILLIS)) {
    const node = orFail(await client.listNodes()).nodes.find(({ id }) => id === nodeId);
    const registered = node && instanceOf(node);
    if (registered === undefined || registered === own) return;
    const local = findLocalWorker(host);
    const up = workerCommand("up", host.directory, world.env);
    if (local?.isCopy) {
      const sentence = `${nodeId} is already running from another copy of ${host.directory}`;
      throw nlFailure("wrong_state", sentence, `to join as a new worker, repeat ${up}`);
    }
    if (world.interrupted.aborted) throw new Interrupted(`to continue, repeat ${up}`);
    if (signal.aborted || !local?.isRunning) {
      const doctor = `see: nl doctor --dir ${shellWord(host.directory)}`;
      throw nlFailure("refused", `${nodeId} has not registered from this machine`, doctor);
    }
  }
}
