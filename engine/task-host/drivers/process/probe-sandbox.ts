import { type ProbedDriver, type ProbeOutcome, runProbeJob } from "../probe-job.ts";
import { launchProcess } from "./launch-process.ts";
import type { Sandbox } from "./sandbox.ts";
import { isInstalled } from "./system-path.ts";

/** Shorter than the time that an agent waits for its host's driver statuses. */
const PROBE_MILLIS = 10_000;

/** Runs the probe job in the sandbox. A failure states only its cause: `nl doctor` finds the fix. */
export async function probeSandbox(sandbox: Sandbox, hostDirectory: string): Promise<ProbeOutcome> {
  const lacking = sandbox.programs.filter((program) => !isInstalled(program));
  if (lacking.length > 0) return { kind: "failed", detail: `${lacking.join(", ")} not found` };
  const signal = AbortSignal.timeout(PROBE_MILLIS);
  const driver: ProbedDriver = {
    hasMounts: sandbox.isNamespace,
    start: (launch) => launchProcess({ sandbox, launch, cgroup: null, signal }),
    remove: async (attemptId) => sandbox.remove?.(attemptId),
  };
  try {
    const outcome = await runProbeJob(driver, hostDirectory, signal);
    // An interrupted probe is repeated at once, and a launcher that cannot start may never do so.
    const hasFailed = outcome.kind === "interrupted" && !signal.aborted;
    return hasFailed ? { ...outcome, kind: "failed" } : outcome;
  } catch (error) {
    // A full disk, for example. The error is temporary, and the next probe may succeed.
    return { kind: "failed", detail: `cannot test the sandbox: ${String(error)}` };
  }
}
