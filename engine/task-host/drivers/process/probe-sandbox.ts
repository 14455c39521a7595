import { mkdtempSync, rmSync } from "node:fs";
import { basename, join } from "node:path";
import type { AttemptId } from "../../../model/ids.ts";
import { SPEC_DEFAULTS } from "../../../model/job-fields/spec-defaults.ts";
import { EMPTY_SANDBOX, type TaskLaunch } from "../task-driver.ts";
import { launchProcess } from "./launch-process.ts";
import type { Sandbox } from "./sandbox.ts";

/** Shorter than the time that an agent waits for its host's driver statuses. */
const PROBE_MILLIS = 10_000;

export const PROBE_TIMED_OUT = `the sandbox did not start within ${PROBE_MILLIS / 1000} s`;

/** Runs `true` in the sandbox. Returns an empty string on success, or else the reason. */
export async function probeSandbox(sandbox: Sandbox, hostDirectory: string): Promise<string> {
  try {
    return await enterOnce(sandbox, mkdtempSync(join(hostDirectory, "probe-")));
  } catch (error) {
    // A full disk, for example. The error is temporary, and the next probe may succeed.
    return `cannot test the sandbox: ${String(error)}`;
  }
}

async function enterOnce(sandbox: Sandbox, directory: string): Promise<string> {
  const signal = AbortSignal.timeout(PROBE_MILLIS);
  try {
    const launch = probeLaunch(directory);
    const started = await launchProcess({ sandbox, launch, cgroup: null, signal });
    if (signal.aborted) return PROBE_TIMED_OUT;
    if (!started.ok) return `${started.error.detail}${adviceFor(started.error.detail)}`;
    const exit = await started.value.exited;
    return exit.exitCode === 0 ? "" : `\`true\` exited with code ${exit.exitCode} in the sandbox`;
  } finally {
    await sandbox.remove?.(basename(directory) as AttemptId);
    rmSync(directory, { recursive: true, force: true });
  }
}

function probeLaunch(directory: string): TaskLaunch {
  const spec = { ...SPEC_DEFAULTS, name: "", command: ["true"], image: "", env: {}, labels: {} };
  return {
    // The ID must be unique, because other hosts on this machine also run probes.
    attemptId: basename(directory) as AttemptId,
    fence: 0,
    clusterId: "",
    spec,
    directory,
    env: {},
    onOutput: () => undefined,
    ...EMPTY_SANDBOX,
  };
}

function adviceFor(detail: string): string {
  const isForbidden = detail.includes("Operation not permitted") || detail.includes("uid_map");
  return isForbidden
    ? " (are unprivileged user namespaces disabled? see sysctl kernel.unprivileged_userns_clone" +
        " and kernel.apparmor_restrict_unprivileged_userns)"
    : "";
}
