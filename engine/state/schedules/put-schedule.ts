import type { UnixMillis } from "../../model/ids.ts";
import { mayAccess } from "../../security/ownership.ts";
import type { Applying } from "../applying.ts";
import type { Outcome } from "../command.ts";
import { rejectSecrets } from "../jobs/submit-jobs.ts";
import { SCHEDULE } from "./schedule.ts";
import type { ScheduleCommand } from "./schedule-command.ts";

type PutSchedule = Extract<ScheduleCommand, { kind: "put-schedule" }>;

const SCHEDULES_MAX = 1_000;

const NEVER_FIRED = {
  paused: false,
  waiting: [],
  running: [],
  history: [],
} as const;

/** Who says what it does owns it from then on: its jobs never run with the rights of somebody else. */
export function applyPutSchedule(applying: Applying, command: PutSchedule): Outcome {
  const { state, index, at, principal } = applying;
  const { name, order, nextAt, mayUseAll } = command;
  const schedules = state.records(SCHEDULE);
  const known = schedules.get(name);
  if (known === undefined && schedules.size >= SCHEDULES_MAX) {
    return { kind: "refused", rejection: { kind: "too-many-schedules", limit: SCHEDULES_MAX } };
  }
  if (known !== undefined && !mayAccess({ principal, anyOwner: mayUseAll }, known)) {
    return { kind: "refused", rejection: { kind: "not-your-schedule", name } };
  }
  for (const job of order.jobs) {
    const rejection = rejectSecrets(applying, job, mayUseAll);
    if (rejection !== null) return { kind: "refused", rejection };
  }
  const before = known ?? { ...NEVER_FIRED, lastAt: bornAt(at, order) };
  applying.put(SCHEDULE, {
    ...before,
    ...order,
    id: name,
    paused: command.paused ?? before.paused,
    principal,
    mayUseAll,
    nextAt,
    revision: index,
    updatedAt: at,
  });
  return applying.done(known !== undefined);
}

/** From the words of its owner to the log it takes a moment, in which its one time may come. */
const LOST_MILLIS = 5_000;

/**
 * A schedule decides what comes after its birth. So one whose request was repeated, and comes in again
 * after it was removed, starts nothing a second time.
 */
const bornAt = (at: UnixMillis, { when }: PutSchedule["order"]): UnixMillis =>
  (when.kind === "at" ? at - LOST_MILLIS : at) as UnixMillis;
