import { NEEDS_LEVEL } from "../../model/feature-level.ts";
import type { UnixMillis } from "../../model/ids.ts";
import type { Applying } from "../../state/applying.ts";
import type { Outcome } from "../../state/command.ts";
import type { LogCommand } from "../../state/log-command.ts";
import { blockedRun, unblocked } from "./blocked-runs.ts";
import { changeSchedule } from "./change-schedule.ts";
import { recorded } from "./runs/record-firing.ts";
import { SCHEDULE } from "./schedule.ts";

/** Skips a time that waits for its needs or for an earlier run, and so has no jobs to cancel. */
type CancelWaitingRun = {
  readonly kind: "cancel-waiting-run";
  readonly name: string;
  readonly instant: number;
  readonly mayChangeAny: boolean;
};

export const CANCEL_WAITING_RUN: LogCommand<CancelWaitingRun, "cancelWaitingRun"> = {
  kind: "cancel-waiting-run",
  level: NEEDS_LEVEL,
  describe: ({ name }) => `cancel a waiting run of schedule ${name}`,
  apply: applyCancelWaitingRun,
};

function applyCancelWaitingRun(applying: Applying, command: CancelWaitingRun): Outcome {
  const instant = command.instant as UnixMillis;
  return changeSchedule(applying, command, (known) => {
    if (blockedRun(known, instant) === undefined && !known.waiting.includes(instant)) {
      return applying.reject({ kind: "run-not-waiting", name: known.id });
    }
    const waiting = known.waiting.filter((at) => at !== instant);
    const manual = known.manualWaiting?.filter((at) => at !== instant);
    const detail = `cancelled by ${applying.by.replace("user/", "")}`;
    const schedule = recorded(
      applying,
      { ...unblocked(known, instant), waiting, manualWaiting: manual?.length ? manual : undefined },
      { instant, outcome: "skipped", detail, drop: "cancelled" },
    );
    applying.put(SCHEDULE, schedule);
    return applying.done();
  });
}
