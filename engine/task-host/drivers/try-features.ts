import { driverKind } from "../../model/node/driver-capabilities.ts";
import { type ProbedDriver, runProbeJob } from "./probe-job.ts";
import type { TaskDriver, TaskLaunch } from "./task-driver.ts";

/** Why the probe job failed with each feature of a process driver. Empty if it passed. */
export type FeatureErrors = Readonly<Record<"limits" | "bridge" | "reuse", string>>;

const TRIAL_MILLIS = 10_000;
const IN_STARTER = `test "$(cat /proc/$PPID/comm)" = nl-starter || { echo the starter did not run >&2; exit 1; }`;

/** For `nl doctor`. A node does not wait for these, because a job reports their failure itself. */
export async function tryFeatures(driver: TaskDriver, directory: string): Promise<FeatureErrors> {
  const signal = AbortSignal.timeout(TRIAL_MILLIS);
  const errorOf = async (adapt: (launch: TaskLaunch) => TaskLaunch): Promise<string> => {
    const probed: ProbedDriver = {
      hasMounts: driverKind(driver.name) !== "plain",
      start: (launch) => driver.start(adapt(launch), { mayStart: () => true, signal }),
      remove: (attemptId) => driver.remove(attemptId),
    };
    return runProbeJob(probed, directory, signal).then(
      (outcome) => (outcome.kind === "passed" ? "" : outcome.detail),
      String,
    );
  };
  const [limits, bridge, reuse] = await Promise.all([
    // Unlike the driver's own probe, a start creates the job's cgroups.
    errorOf((launch) => launch),
    errorOf((launch) => ({ ...launch, spec: { ...launch.spec, network: "bridge" } })),
    errorOf(asElement),
  ]);
  return { limits, bridge, reuse };
}

/** A starter runs no element with input, so the script gets its input from a pipe. */
function asElement(launch: TaskLaunch): TaskLaunch {
  const { attemptId, spec } = launch;
  const script = `${IN_STARTER}; printf %s ${attemptId} 2>&- | { ${spec.command.at(-1)}; }`;
  return { ...launch, array: "probe", stdin: null, spec: { ...spec, command: ["-c", script] } };
}
