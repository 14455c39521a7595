import { SchedulesService } from "../../../proto/gen/nl/v1/schedules.ts";
import { type Method, method } from "../pipeline/method.ts";
import { backfillSchedule, cancelBackfill } from "./backfill-schedule.ts";
import { pauseSchedule, removeSchedule, runSchedule } from "./change-schedule.ts";
import { putSchedule } from "./put-schedule.ts";
import { getSchedule, listSchedules } from "./read-schedules.ts";

export const SCHEDULE_METHODS: readonly Method[] = [
  method(SchedulesService.putSchedule, putSchedule),
  method(SchedulesService.listSchedules, listSchedules),
  method(SchedulesService.getSchedule, getSchedule),
  method(SchedulesService.removeSchedule, removeSchedule),
  method(SchedulesService.pauseSchedule, pauseSchedule),
  method(SchedulesService.runSchedule, runSchedule),
  method(SchedulesService.backfillSchedule, backfillSchedule),
  method(SchedulesService.cancelBackfill, cancelBackfill),
];
