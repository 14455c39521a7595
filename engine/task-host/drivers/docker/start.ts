import type Dockerode from "dockerode";
import { err, ok, type Result } from "../../../lib/result.ts";
import type { Ids } from "../../files/job-directory.ts";
import type { RunningTask, StartFailure, StartGate } from "../task-driver.ts";
import { unlessAborted } from "../unless-aborted.ts";
import { fileOwnerOf } from "./access/remapped-ids.ts";
import type { TaskFiles } from "./access/task-files.ts";
import { attach } from "./attach.ts";
import { type ContainerPlan, containerOptions } from "./container.ts";
import { createContainer, discard, discardForSure, discardQuietly } from "./create.ts";
import { httpStatus } from "./failure.ts";
import { withInput } from "./input.ts";
import { ContainerOutput } from "./output.ts";
import { beforeStart, despitePruning, isRemoved } from "./pruned.ts";
import { unenforcedLimits } from "./unenforced-limits.ts";
import { checkedUser, chosenUser, type ImageUsers, rootlessUser, userIds } from "./user.ts";
import type { DaemonLife } from "./watch.ts";

export type Starting = {
  readonly docker: Dockerode;
  readonly gate: StartGate;
  readonly plan: ContainerPlan;
  readonly users: ImageUsers;
  readonly files: TaskFiles;
  readonly life: () => DaemonLife;
};

/** `user` is the owner that the task's files need. */
type Created = { readonly container: Dockerode.Container; readonly user: Ids };

type Started = {
  readonly container: Dockerode.Container;
  readonly output: ContainerOutput;
  /** Forwards the task's input until the input ends or the task exits. */
  readonly feed: (task: RunningTask) => RunningTask;
};

/** Throws if the daemon rejects a request. An aborted start leaves nothing behind. */
export function startContainer(starting: Starting): Promise<Result<Started, StartFailure>> {
  const { signal } = starting.gate;
  return despitePruning(signal, async () => {
    const created = await createChecked(starting);
    if (!created.ok) return created;
    return beforeStart(created.value.container, startCreated(starting, created.value), signal);
  });
}

async function startCreated(
  { docker, gate, files, life: currentLife, plan: { launch, capabilities } }: Starting,
  { container, user }: Created,
): Promise<Result<Started, StartFailure>> {
  const abortSignal = gate.signal;
  await files.handOver(user, capabilities, abortSignal);
  // Attach before starting, so that no output is missed.
  const output = new ContainerOutput(container, launch, {
    hasRelay: capabilities.initFile !== null,
  });
  const life = currentLife();
  // The input comes first. The daemon answers before it checks whether the container runs. If the
  // start overtakes that check, the connection stays open until the exit, and `withInput` cannot
  // tell that the input has arrived.
  const input =
    launch.stdin === null ? null : await attach(container, { stdin: true }, abortSignal);
  await output.attach(life, abortSignal);
  if (abortSignal.aborted || !gate.mayStart()) {
    await discardQuietly(container);
    return aborted();
  }
  try {
    await container.start({ abortSignal });
  } catch (error) {
    if (httpStatus(error) === null) await discardForSure(container);
    throw error;
  }
  const feed = (task: RunningTask): RunningTask =>
    input === null
      ? task
      : withInput(task, launch, { stream: input, life, ping: () => docker.ping() });
  return ok({ container, output, feed });
}

/** Creates the container with the requested isolation and a user that the node allows. */
export async function createChecked(
  starting: Pick<Starting, "docker" | "plan" | "users"> & {
    readonly gate: Pick<StartGate, "signal">;
  },
  optionsOf = containerOptions,
): Promise<Result<Created, StartFailure>> {
  const { docker, gate, plan, users } = starting;
  const { launch, image } = plan;
  const known = users.cached(image.id);
  const chosen = chosenUser(launch, image.user);
  const guess = known === undefined ? launch.uid : userIds(chosen, known).uid;
  const options = optionsOf({ ...plan, uid: guess });
  // The image's accounts are read once, from a container in which the job's mounts hide nothing.
  const isTemporary = launch.mounts.length > 0 && known === undefined;
  const first = isTemporary
    ? { ...options, HostConfig: { ...options.HostConfig, Mounts: [] } }
    : options;
  let container = await createContainer(docker, first, gate.signal);
  const reading = unlessAborted(gate.signal, users.accounts(container, image.id));
  const accounts = await beforeStart(container, reading, gate.signal);
  const reject = async (failure: StartFailure): Promise<Result<never, StartFailure>> => {
    await discardQuietly(container);
    return err(failure);
  };
  if (!accounts.ok) return reject(accounts.error);
  const user = plan.capabilities.isRootless
    ? rootlessUser(image.user, accounts.value, launch)
    : await checkedUser(chosen, accounts.value, launch);
  if (!user.ok) return reject(user.error);
  const ids = userIds(user.value, accounts.value);
  const wanted = { ...optionsOf({ ...plan, uid: ids.uid }), User: user.value };
  if (isTemporary || !Bun.deepEquals(wanted, options)) {
    await unlessAborted(gate.signal, discard(container));
    // If another program is removing it, its name is still in use.
    await isRemoved(container, gate.signal);
    container = await createContainer(docker, wanted, gate.signal);
  }
  const weaknesses = unenforcedLimits(
    await beforeStart(container, container.inspect({ abortSignal: gate.signal }), gate.signal),
    wanted,
  );
  if (weaknesses.length === 0)
    return ok({ container, user: fileOwnerOf(ids, launch, plan.capabilities) });
  const detail = `Docker does not enforce the requested isolation: ${weaknesses.join(", ")}`;
  return reject({ kind: "not-started", detail });
}

export const aborted = (): Result<never, StartFailure> => err({ kind: "aborted", detail: "" });
