import { NOTE_ABSENCE } from "./absence.ts";
import { ADVANCE_BACKFILL } from "./advance-backfill.ts";
import { SET_ALERTS } from "./alerts/set-alerts.ts";
import { SET_DEFAULT_RECEIVERS } from "./alerts/set-default-receivers.ts";
import { BACKFILL_STEPS } from "./backfill-steps.ts";
import { CANCEL_WAITING_RUN } from "./cancel-waiting-run.ts";
import { CANCEL_BACKFILL, START_BACKFILL } from "./change-backfill.ts";
import { REMOVE_SCHEDULE } from "./change-schedule.ts";
import { FIRE_SCHEDULE } from "./fire-schedule.ts";
import { REVIEW_ALERTS } from "./legacy/review-alerts.ts";
import { PAUSE_SCHEDULE } from "./pause-schedule.ts";
import { PUT_SCHEDULE } from "./put-schedule.ts";
import { REJECT_DELIVERY } from "./reject-delivery.ts";
import { REWIND_SCHEDULE } from "./rewind-schedule.ts";
import { MAINTAIN_RUNS } from "./runs/maintain-runs.ts";
import { SET_SCHEDULE_ORIGIN } from "./set-schedule-origin.ts";
import { START_DELIVERY } from "./start-delivery.ts";
import { WITHDRAW_RUN } from "./withdraw-run.ts";

/** The rows of `command-table.ts` for schedules, their runs and their alerts. */
export const SCHEDULE_COMMANDS = {
  putSchedule: PUT_SCHEDULE,
  removeSchedule: REMOVE_SCHEDULE,
  pauseSchedule: PAUSE_SCHEDULE,
  fireSchedule: FIRE_SCHEDULE,
  startDelivery: START_DELIVERY,
  rejectDelivery: REJECT_DELIVERY,
  maintainRuns: MAINTAIN_RUNS,
  startBackfill: START_BACKFILL,
  advanceBackfill: ADVANCE_BACKFILL,
  backfillSteps: BACKFILL_STEPS,
  cancelBackfill: CANCEL_BACKFILL,
  cancelWaitingRun: CANCEL_WAITING_RUN,
  reviewAlerts: REVIEW_ALERTS,
  setAlerts: SET_ALERTS,
  noteAbsence: NOTE_ABSENCE,
  withdrawRun: WITHDRAW_RUN,
  rewindSchedule: REWIND_SCHEDULE,
  setScheduleOrigin: SET_SCHEDULE_ORIGIN,
  setDefaultReceivers: SET_DEFAULT_RECEIVERS,
} as const;
