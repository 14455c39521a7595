import { unreachable } from "../../lib/assert.ts";
import { mayAccess } from "../../security/ownership.ts";
import type { Applying } from "../applying.ts";
import type { Outcome } from "../command.ts";
import { applyFireSchedule } from "./fire-schedule.ts";
import { applyPutSchedule } from "./put-schedule.ts";
import { SCHEDULE, type Schedule } from "./schedule.ts";
import type { ScheduleCommand } from "./schedule-command.ts";

type RemoveSchedule = Extract<ScheduleCommand, { kind: "remove-schedule" }>;
type PauseSchedule = Extract<ScheduleCommand, { kind: "pause-schedule" }>;

export function applyScheduleCommand(applying: Applying, command: ScheduleCommand): Outcome {
  switch (command.kind) {
    case "put-schedule":
      return applyPutSchedule(applying, command);
    case "remove-schedule":
      return applyRemoveSchedule(applying, command);
    case "pause-schedule":
      return applyPauseSchedule(applying, command);
    case "fire-schedule":
      return applyFireSchedule(applying, command);
    default:
      return unreachable(command);
  }
}

/** What it has submitted goes on. */
const applyRemoveSchedule = (applying: Applying, command: RemoveSchedule): Outcome =>
  change(applying, command, () => {
    applying.remove(SCHEDULE, command.name);
    return applying.done();
  });

/** Nothing that was planned before holds any more: paused means that nothing starts. */
const applyPauseSchedule = (applying: Applying, command: PauseSchedule): Outcome =>
  change(applying, command, (schedule) => {
    const { paused } = command;
    if (schedule.paused === paused) return applying.done(true);
    applying.put(SCHEDULE, { ...schedule, paused, revision: applying.index });
    return applying.done();
  });

function change(
  { state, principal }: Applying,
  command: RemoveSchedule | PauseSchedule,
  work: (schedule: Schedule) => Outcome,
): Outcome {
  const { name } = command;
  const known = state.records(SCHEDULE).get(name);
  if (known === undefined)
    return { kind: "refused", rejection: { kind: "unknown-schedule", name } };
  return mayAccess({ principal, anyOwner: command.mayChangeAny }, known)
    ? work(known)
    : { kind: "refused", rejection: { kind: "not-your-schedule", name } };
}
