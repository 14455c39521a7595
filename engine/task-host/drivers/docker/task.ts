import type Dockerode from "dockerode";
import { firstOf, whenAborted } from "../../../lib/first-of.ts";
import type { JobSpec } from "../../../model/job-spec.ts";
import { EXIT_KILLED } from "../../../model/jobs/failure-exit-code.ts";
import type { TaskSignal } from "../../../model/jobs/task-signals.ts";
import { NOT_MEASURED } from "../../../model/usage/measured-use.ts";
import { watchScratch } from "../../hints/watch-scratch.ts";
import { containerProcesses, meterContainer } from "../../usage/container-meter.ts";
import { largerUse } from "../../usage/usage-sample.ts";
import { signalOf } from "../exit-signal.ts";
import { innermostPid } from "../process/process-table.ts";
import type { RunningTask, TaskExit, TaskLaunch } from "../task-driver.ts";
import { unlessAborted } from "../unless-aborted.ts";
import { openInContainer } from "./exec.ts";
import { errorText, httpStatus, isAlreadySo, isNotFound } from "./failure.ts";
import type { ExitDelay } from "./init/exit-delay.ts";
import type { ContainerOutput } from "./output.ts";
import { signalInit, terminateContainer } from "./terminate.ts";
import { type DaemonLife, type DaemonWatch, hasLiveRestore } from "./watch.ts";
import { hasOomEvent, watchOomKills, watchPids } from "./watch-limits.ts";

/** The daemon closes the stream with the container; a broken connection must not hang us. */
const STREAM_END_MILLIS = 5000;
const RETRY_MILLIS = 1000;
/** A busy daemon reports a container's exit seconds after the end of its output. */
const LATE_END_MILLIS = 10_000;
/** What Docker 28 reports for a container that exited while containerd was down. */
const UNKNOWN_EXIT_CODE = 255;

type Parts = {
  readonly docker: Dockerode;
  readonly container: Dockerode.Container;
  readonly launch: Pick<TaskLaunch, "mounts"> & { readonly spec: Pick<JobSpec, "command"> };
  readonly watch: DaemonWatch;
  readonly exitDelay: ExitDelay;
  readonly output: ContainerOutput;
  readonly stopSignal: string;
  /** The daemon was unavailable until now, so an exited container may have been stopped with it. */
  readonly wasDaemonDown: boolean;
  /** A reboot stops every container, whatever the daemon's settings. */
  readonly isOfAnotherBoot?: boolean;
};

/** When a container was last seen running. */
type Sighting = {
  /** The daemon at that time. Null if it is unknown. */
  witness: DaemonLife | null;
  /** A daemon has been unavailable since. */
  wasDaemonDown: boolean;
  endDelay: (() => void) | null;
};

/** Wraps a started container as a running task. */
export function containerTask(parts: Parts): RunningTask {
  const { container, stopSignal } = parts;
  const meter = meterContainer(container);
  const scratch = watchScratch(
    parts.launch,
    () => containerProcesses(container.id).find((pid) => innermostPid(pid) === 1) ?? null,
  );
  const pids = watchPids(container.id);
  const oomKills = watchOomKills(container.id);
  let wasKilled = false;
  const exited = async (): Promise<TaskExit> => {
    const exiting = exitOf(parts);
    const outputLoss = readToEnd(parts, exiting);
    const reported = await exiting;
    const isUnexplained = reported.signal === "SIGKILL" && !reported.oomKilled && !wasKilled;
    const oomKilled =
      oomKills.stop() ||
      reported.oomKilled ||
      (isUnexplained && (await hasOomEvent(parts.docker, container)));
    const ended = { ...reported, oomKilled };
    const filled = scratch(ended.exitCode !== 0);
    const hasHitPids = pids.stop();
    const measured = { ...ended, ...largerUse(ended, meter.stop()), ...filled, hasHitPids };
    return { ...measured, outputLoss: await outputLoss };
  };
  const { command } = parts.launch.spec;
  const stopping = { command, stopSignal, hasRelay: parts.output.hasRelay };
  const exit = exited();
  return parts.output.reports.follow({
    pid: 0,
    processes: () => containerProcesses(container.id),
    exited: exit,
    usage: () => meter.live(),
    // The KILL after a short grace period can arrive before the stop signal.
    terminate: async () =>
      (await terminateContainer(container, stopping)) || (await exit).signal !== "",
    kill: () => {
      wasKilled = true;
      pids.read();
      return signalInit(container, "SIGKILL");
    },
    signal: (name) => signal(container, name),
    open: (program) => openInContainer(container, program),
  });
}

/**
 * Returns why the output may not be exact, or an empty string. A stream that ends long before its
 * container was interrupted by a daemon or network failure. If the log may not hold the output, the
 * interruption must be certain.
 */
async function readToEnd(parts: Parts, exiting: Promise<TaskExit>): Promise<string> {
  const { docker, watch, output } = parts;
  const exited = new AbortController();
  void exiting.then(() => exited.abort());
  for (let life = watch.life(docker); ;) {
    await Promise.race([output.ended, exiting]);
    const late = AbortSignal.timeout(output.isShort ? RETRY_MILLIS : LATE_END_MILLIS);
    await firstOf(...[exited.signal, life, late].map(whenAborted));
    if (exited.signal.aborted) break;
    life = watch.life(docker);
    // The daemon is still unavailable, or the container is gone and its exit is reported soon.
    await output.resume(life).catch(() => Bun.sleep(RETRY_MILLIS));
  }
  const hasEnded = output.ended.then(() => true);
  if (!(await Promise.race([hasEnded, Bun.sleep(STREAM_END_MILLIS)]))) output.interrupt();
  const exit = await exiting;
  if (exit.lostDetail === "") return finishOutput(parts, exit);
  output.interrupt();
  return "";
}

async function finishOutput({ docker, watch, output }: Parts, exit: TaskExit): Promise<string> {
  for (;;) {
    try {
      return await output.finish(watch.life(docker), exit);
    } catch (error) {
      if (httpStatus(error) !== null) return `Docker's log cannot be read (${errorText(error)})`;
      await Bun.sleep(RETRY_MILLIS);
    }
  }
}

/**
 * Waits for the container to exit, across daemon restarts. Without `live-restore`, a daemon stops
 * its containers when it shuts down or starts. The exit code of a container that exited during
 * such an outage says nothing about the task.
 */
async function exitOf(parts: Parts): Promise<TaskExit> {
  const { docker, watch, exitDelay, wasDaemonDown } = parts;
  const witness = wasDaemonDown ? null : watch.life(docker);
  const seen: Sighting = { witness, wasDaemonDown, endDelay: witness && exitDelay.after(witness) };
  try {
    for (;;) {
      try {
        const exit = await observe(parts, seen);
        if (exit !== null) return exit;
      } catch (error) {
        if (isNotFound(error)) return VANISHED;
        seen.wasDaemonDown ||= httpStatus(error) === null;
        await Bun.sleep(RETRY_MILLIS);
      }
    }
  } finally {
    seen.endDelay?.();
  }
}

/** Returns null if the container is still running, and updates `seen`. */
async function observe(parts: Parts, seen: Sighting): Promise<TaskExit | null> {
  const life = parts.watch.life(parts.docker);
  seen.wasDaemonDown ||= life !== seen.witness;
  const exit = await pollExit(parts, seen.wasDaemonDown ? null : life);
  seen.wasDaemonDown ||= life.aborted;
  if (exit !== null) return seen.wasDaemonDown ? exitInOutage(parts, exit, seen.witness) : exit;
  if (life.aborted) await Bun.sleep(RETRY_MILLIS);
  else if (seen.wasDaemonDown) {
    seen.endDelay?.();
    seen.endDelay = parts.exitDelay.after(life);
    seen.witness = life;
    seen.wasDaemonDown = false;
  }
  return null;
}

/** With `live-restore`, the command may have finished its work, so the attempt is never lost. */
async function exitInOutage(
  { docker, watch, isOfAnotherBoot }: Parts,
  exit: TaskExit,
  witness: DaemonLife | null,
): Promise<TaskExit> {
  const wasStopped = witness === null ? isOfAnotherBoot : !watch.leftContainersRunning(witness);
  if (wasStopped || !(await hasLiveRestore(docker))) return TAKEN_ALONG;
  // A daemon that no host saw may have stopped the container.
  if (witness === null || exit.exitCode === UNKNOWN_EXIT_CODE)
    return { ...exit, signal: "", isCodeUnknown: true };
  return { ...exit, isCodeUnknown: false };
}

/** Returns null if the container is still running. With `life`, it first waits for the exit. */
async function pollExit(parts: Parts, life: DaemonLife | null): Promise<TaskExit | null> {
  const code = life === null ? null : await mayHaveEnded(parts, life);
  return exitNow(parts.container).catch((error: unknown) => {
    // A prune removes only a container that has exited. A forced removal kills it.
    if (!isNotFound(error) || code === null || code === EXIT_KILLED) throw error;
    return { ...lost(""), exitCode: code, signal: signalOf(code) };
  });
}

/**
 * Returns the exit code, if the daemon reports it. A response that is interrupted midway never ends,
 * but the output stream ends in that case.
 */
const mayHaveEnded = ({ container, output }: Parts, life: DaemonLife): Promise<number | null> =>
  unlessAborted(
    life,
    Promise.race([
      container.wait().catch(() => Bun.sleep(RETRY_MILLIS)),
      output.ended.then(() => Bun.sleep(RETRY_MILLIS)),
    ]),
  ).then(
    (exit?: { StatusCode?: number }) => exit?.StatusCode ?? null,
    () => null,
  );

async function exitNow(container: Dockerode.Container): Promise<TaskExit | null> {
  const { State: state, HostConfig: config } = await container.inspect();
  if (state.Running || state.Paused || state.Restarting) return null;
  return {
    exitCode: state.ExitCode,
    signal: signalOf(state.ExitCode),
    oomKilled: state.OOMKilled,
    ...NOT_MEASURED,
    // The last sample may be from before the container reached its limit.
    peakMemoryBytes: state.OOMKilled ? (config.Memory ?? 0) : 0,
    lostDetail: "",
  };
}

const lost = (lostDetail: string): TaskExit => ({
  exitCode: null,
  signal: "",
  oomKilled: false,
  ...NOT_MEASURED,
  lostDetail,
});

const VANISHED = lost("its container was removed by another program");
const TAKEN_ALONG = lost("its container exited while the Docker daemon was stopped");

/** A container's init process forwards all signals except the two that cannot be caught. */
async function signal(container: Dockerode.Container, name: TaskSignal): Promise<boolean> {
  try {
    if (name === "STOP" || name === "CONT") return await pause(container, name === "STOP");
    await container.kill({ signal: `SIG${name}` });
    return true;
  } catch (error) {
    if (isAlreadySo(error)) return false;
    throw new Error(errorText(error));
  }
}

/** The daemon rejects the request if the container is already in that state. */
async function pause(container: Dockerode.Container, wanted: boolean): Promise<boolean> {
  const { Running: runs, Paused: isPaused } = (await container.inspect()).State;
  if (!runs && !isPaused) return false;
  if (isPaused !== wanted) await (wanted ? container.pause() : container.unpause());
  return true;
}
