import { needsBackgroundWork } from "../../../model/jobs/background-work.ts";
import type { TaskLaunch } from "../task-driver.ts";
import type { Background, BackgroundWait } from "./background-wait.ts";
import type { ProcessTree } from "./process-tree.ts";
import type { PipeReader } from "./read-pipe.ts";
import type { Sandbox } from "./sandbox.ts";
import { type SandboxStatus, sandboxProcesses, withOutput } from "./sandbox-init.ts";
import { sessionLedBy } from "./session-work.ts";
import { releaseSurvivors } from "./survivors.ts";

/** A task's output pipes as `/proc` names them, and their readers. A terminal has neither. */
export type OutputPipes = {
  readonly names: readonly string[];
  readonly readers: readonly PipeReader[];
};

type Ending = {
  readonly sandbox: Sandbox;
  readonly launch: TaskLaunch;
  readonly child: Bun.Subprocess;
  readonly status: SandboxStatus;
  readonly output: OutputPipes;
  readonly tree: ProcessTree;
  readonly wait: BackgroundWait;
  /** Whether nl signalled the command before it exited. */
  readonly wasStopped: () => boolean;
};

type Ended = {
  /** Null unless process 1 sent it. */
  readonly exitCode: number | null;
  readonly killedProcesses: readonly string[];
};

const NOT_RELEASED =
  "its remaining processes could not leave nl's cgroup, and may be killed when nl stops";

/** Resolves when the command has exited, and no process belongs to the task any more. */
export async function endProcesses(ending: Ending): Promise<Ended> {
  const { sandbox, launch, child, status, output, tree, wait } = ending;
  let killedProcesses: readonly string[] = [];
  const needsWork = needsBackgroundWork(launch.spec);
  const exitCode = sandbox.isNamespace ? await status.exitCode : null;
  if (exitCode !== null) {
    const found = sandboxProcesses(child.pid, await status.mainPid);
    killedProcesses = await wait.run(withOutput(found, output.names), needsWork && exitCode === 0);
    status.close();
  }
  await child.exited;
  if (!tree.hasRest()) return { exitCode, killedProcesses };
  const background = {
    processes: () => (sandbox.isNamespace ? [] : tree.orphans()),
    holdsOutput: () => output.readers.some((reader) => !reader.hasEnded()),
    isInSession: sessionLedBy(child.pid),
  };
  if (launch.spec.killMode === "process" && !ending.wasStopped()) {
    await leaveRunning(ending, background);
  } else {
    if (background.processes().length > 0)
      killedProcesses = await wait.run(background, needsWork && child.exitCode === 0);
    await tree.killRest();
  }
  return { exitCode, killedProcesses };
}

async function leaveRunning(ending: Ending, background: Background): Promise<void> {
  const { launch, output, tree, wait } = ending;
  tree.killExecSessions();
  await wait.runWithoutSignals(background);
  // The output then ends by itself, and nothing of it may be cut off.
  if (background.processes().length === 0) return;
  const isReleased = await releaseSurvivors(background.processes, output.readers, launch);
  if (!isReleased) launch.onNote?.(NOT_RELEASED);
}
