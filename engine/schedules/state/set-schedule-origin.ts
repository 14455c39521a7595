import { ORIGIN_LEVEL } from "../../model/feature-level.ts";
import type { LogCommand } from "../../state/log-command.ts";
import { changeSchedule } from "./change-schedule.ts";
import { SCHEDULE } from "./schedule.ts";

/** Gives an unchanged schedule another file, or none. Unlike a put, it is no edit. */
type SetScheduleOrigin = {
  readonly kind: "set-schedule-origin";
  readonly name: string;
  readonly origin: string;
};

export const SET_SCHEDULE_ORIGIN: LogCommand<SetScheduleOrigin, "setScheduleOrigin"> = {
  kind: "set-schedule-origin",
  level: ORIGIN_LEVEL,
  describe: ({ name }) => `set the source of schedule ${name}`,
  apply: (applying, { name, origin }) =>
    changeSchedule(applying, { name, mayChangeAny: false }, (known) => {
      applying.put(SCHEDULE, { ...known, origin: origin || undefined });
      return applying.done();
    }),
};
