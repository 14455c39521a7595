import { asBuffer } from "../../lib/bytes/as-buffer.ts";
import { V1_LEVEL } from "../../model/feature-level.ts";
import type { Index, JobId, UnixMillis } from "../../model/ids.ts";
import type { RunCause } from "../../model/jobs/run-cause.ts";
import type { Applying } from "../../state/applying.ts";
import type { ClusterView } from "../../state/cluster-state.ts";
import type { Outcome } from "../../state/command.ts";
import { flowById } from "../../state/flows/flow.ts";
import { rejectFlowIds } from "../../state/flows/flow-ids.ts";
import { elementId } from "../../state/jobs/element-id.ts";
import { encodeSpec } from "../../state/jobs/spec-codec.ts";
import type { LogCommand } from "../../state/log-command.ts";
import { setFlowDeadline } from "./delivery-turns.ts";
import { isLive } from "./overlap.ts";
import { firingAt } from "./runs/record-firing.ts";
import { SCHEDULE, type Schedule, type ScheduledJob } from "./schedule.ts";
import { firingIds, scheduledSpecs, startRun, withStartedRun } from "./start-run.ts";

/** Starts the run for an event, such as a webhook call, that the leader checked against this revision. */
type StartDelivery = {
  readonly kind: "start-delivery";
  readonly name: string;
  readonly revision: Index;
  /** Derived from the key of the delivery, so a repetition has the same id. */
  readonly runId: JobId;
  readonly body: Uint8Array;
  readonly cause: RunCause;
};

export const START_DELIVERY: LogCommand<StartDelivery, "startDelivery"> = {
  kind: "start-delivery",
  level: V1_LEVEL,
  encode: (command) => ({ ...command, body: asBuffer(command.body) }),
  decode: (message) => ({ kind: "start-delivery", ...message }) as StartDelivery,
  describe: ({ name, runId, cause }) => `start run ${runId} of schedule ${name} (${cause})`,
  apply: applyStartDelivery,
};

/** Whether the owner has this run, whatever number of jobs the schedule had at the time. */
export const isDelivered = (view: ClusterView, { principal }: Schedule, runId: JobId): boolean =>
  flowById(view, runId)?.principal === principal ||
  [runId, elementId(runId, 0)].some(
    (id) => (view.jobs.get(id) ?? view.expired(id))?.principal === principal,
  );

/** `overlap` never drops a delivery, which was acknowledged. Its jobs wait for their turn instead. */
function applyStartDelivery(applying: Applying, command: StartDelivery): Outcome {
  const { state } = applying;
  const { name, revision, runId, body, cause } = command;
  const schedule = state.records(SCHEDULE).get(name);
  if (schedule?.revision !== revision) return applying.reject({ kind: "firing-outdated", name });
  if (isDelivered(state, schedule, runId)) return applying.done(true);
  const jobIds = firingIds(runId, schedule.jobs.length);
  const taken = rejectFlowIds(state, schedule.principal, { flowId: runId, jobIds });
  if (taken !== null) return applying.reject(taken);
  const at = unusedInstant(applying, schedule);
  const rejection = startRun(applying, {
    definition: schedule,
    cause,
    key: { at, runId, jobIds },
    parameters: { jobs: withInput(schedule.jobs, asBuffer(body).toString("base64")) },
  });
  if (rejection !== null) return applying.reject({ kind: "run-rejected", name, ...rejection });
  for (const jobId of jobIds.slice(0, 1)) setFlowDeadline(applying, jobId);
  const running = schedule.running.filter((jobId) => isLive(state, jobId));
  applying.put(SCHEDULE, withStartedRun({ ...schedule, running }, jobIds));
  return applying.done();
}

/** The history has one run for each time, and whole seconds are left to cron expressions. */
export function unusedInstant({ state, at }: Applying, schedule: Schedule): UnixMillis {
  const { byTime } = state.scheduledJobs(schedule);
  const isTaken = (instant: UnixMillis): boolean =>
    instant % 1_000 === 0 ||
    instant === schedule.nextAt ||
    byTime.has(instant) ||
    firingAt(state, schedule, instant) !== undefined;
  let instant = at;
  while (isTaken(instant)) instant = (instant + 1) as UnixMillis;
  return instant;
}

const withInput = (jobs: readonly ScheduledJob[], stdin: string): readonly ScheduledJob[] =>
  jobs.flatMap((job) =>
    scheduledSpecs([job]).map(({ spec }) => ({
      ...job,
      spec: encodeSpec({ ...spec, stdin: stdin || spec.stdin }),
    })),
  );
