import {
  type BackfillScheduleRequest,
  SchedulesService,
} from "../../../proto/gen/nl/v1/schedules.ts";
import { rejectNewRuns } from "../../api/access/authorize-start.ts";
import { runInSlices, type Sliced } from "../../api/history/slices.ts";
import type { Caller } from "../../api/pipeline/caller.ts";
import type { ApiContext } from "../../api/pipeline/context.ts";
import { rejectMissingFiles } from "../../api/reruns/kept-files.ts";
import { unknownStep } from "../../api/reruns/rerun-errors.ts";
import { err, ok, type Result } from "../../lib/result.ts";
import { localTime } from "../../lib/time/local-time.ts";
import { failWith, type NlError, nlError } from "../../model/error-code.ts";
import type { JobId, UnixMillis } from "../../model/ids.ts";
import type { Situation } from "../../scheduler/inputs/availability.ts";
import { BACKFILL, type BackfillPlan, WHOLE_RUNS } from "../state/backfill.ts";
import { runAt } from "../state/runs/read-runs.ts";
import type { Schedule } from "../state/schedule.ts";
import { rejectKeptSteps } from "./reruns/member-rerun.ts";
import { backfillPlan, inRun } from "./reruns/plan-backfill-run.ts";

type Steps = Pick<BackfillPlan, "fromStep" | "onlyStep">;

type Range = { readonly schedule: Schedule; readonly times: readonly UnixMillis[] };

/** The steps that a backfill reruns. It is rejected as a whole if one of its runs cannot be rerun. */
export async function backfilledSteps(
  context: ApiContext,
  caller: Caller,
  { request, ...range }: Range & { readonly request: BackfillScheduleRequest },
): Promise<Result<Steps, NlError>> {
  const { view } = context.replica;
  const { fromStep = "", onlyStep = "", name, backfillId } = request;
  if (fromStep === "" && onlyStep === "") return ok(WHOLE_RUNS);
  if (fromStep !== "" && onlyStep !== "") {
    const message = "--only cannot be combined with --from-step";
    return failWith("invalid_argument", message, "use one of them");
  }
  const names = range.schedule.jobs.map((job) => job.name);
  const step = fromStep || onlyStep;
  if (!names.includes(step)) return err(unknownStep(name, step, names));
  // The run of a single job has no flow to continue.
  if (names.length === 1) return ok(WHOLE_RUNS);
  const steps = { fromStep, onlyStep };
  if (view.records(BACKFILL).get(name)?.backfillId === backfillId) return ok(steps);
  const situation = { view, now: context.replica.time(), suspects: new Set<never>() };
  const checked = await runInSlices(
    context,
    caller,
    rejectRuns(situation, { ...range, caller }, steps),
  );
  if (!checked.ok) return checked;
  return checked.value === null ? ok(steps) : err(checked.value);
}

const UNFINISHED = nlError(
  "wrong_state",
  "it has not finished, so a member cannot rerun its steps yet",
  "wait for it, or choose another range",
);

function* rejectRuns(
  situation: Situation,
  { schedule, times, caller }: Range & { readonly caller: Caller },
  steps: Steps,
): Sliced<NlError | null> {
  const { view } = situation;
  for (const at of times) {
    yield;
    // The backfill waits for such a run, and plans its rerun then.
    const isRunning = runAt(view, schedule, at)?.state === "running";
    const plan = isRunning
      ? null
      : backfillPlan(view, schedule, { ...steps, at, flowId: "" as JobId });
    if (plan?.ok === false) return plan.error;
    const denied = rejectNewRuns(view, caller, {
      method: SchedulesService.backfillSchedule.path,
      schedule,
      rejectOtherWork: () => (plan === null ? UNFINISHED : rejectKeptSteps(caller, plan.value)),
    });
    if (denied !== null) return inRun(denied, localTime(at, schedule.timezone));
    if (plan === null) continue;
    const missing = yield* rejectMissingFiles(situation, plan.value);
    if (missing !== null) return inRun(missing, localTime(at, schedule.timezone));
  }
  return null;
}
