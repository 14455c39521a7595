import { mayAccess } from "../../security/ownership.ts";
import type { Applying } from "../../state/applying.ts";
import type { Outcome } from "../../state/command.ts";
import type { LogCommand } from "../../state/log-command.ts";
import { noteScheduleChange } from "./alerts/watch-schedule.ts";
import { BACKFILL } from "./backfill.ts";
import { recordRemoval } from "./changes/record-change.ts";
import { ownDependents } from "./needs-graph.ts";
import { closeHistory } from "./runs/history-lifetime.ts";
import { SCHEDULE, type Schedule } from "./schedule.ts";

type RemoveSchedule = {
  readonly kind: "remove-schedule";
  readonly name: string;
  readonly mayChangeAny: boolean;
};

export const REMOVE_SCHEDULE: LogCommand<RemoveSchedule, "removeSchedule"> = {
  kind: "remove-schedule",
  level: 3,
  describe: ({ name }) => `remove schedule ${name}`,
  apply: applyRemoveSchedule,
};

/** Jobs that the schedule already submitted continue. */
function applyRemoveSchedule(applying: Applying, command: RemoveSchedule): Outcome {
  return changeSchedule(applying, command, (schedule) => {
    const by = ownDependents(applying.state, schedule)[0]?.id;
    if (by !== undefined) {
      return applying.reject({ kind: "schedule-needed", name: command.name, by });
    }
    recordRemoval(applying, schedule);
    closeHistory(applying, schedule);
    applying.remove(SCHEDULE, command.name);
    applying.remove(BACKFILL, command.name);
    noteScheduleChange(applying, command.name, schedule);
    return applying.done();
  });
}

/** Calls `work` if the schedule exists and the caller may change it. */
export function changeSchedule(
  applying: Applying,
  command: Pick<RemoveSchedule, "name" | "mayChangeAny">,
  work: (schedule: Schedule) => Outcome,
): Outcome {
  const { state, principal } = applying;
  const { name } = command;
  const known = state.records(SCHEDULE).get(name);
  if (known === undefined) return applying.reject({ kind: "unknown-schedule", name });
  return mayAccess({ principal, anyOwner: command.mayChangeAny }, known)
    ? work(known)
    : applying.reject({ kind: "not-your-schedule", name });
}
