import { actorOf, type Caller, mayUse, sharedFor } from "../../api/pipeline/caller.ts";
import type { ApiContext } from "../../api/pipeline/context.ts";
import type { NlError } from "../../model/error-code.ts";
import { rejectionError } from "../../state/rejection-table.ts";
import { SCHEDULE, type Schedule } from "../state/schedule.ts";

export const rejectOutsider = (
  caller: Caller,
  method: string,
  schedule: Schedule,
): NlError | null =>
  mayUse(caller, method, schedule)
    ? null
    : rejectionError({ kind: "not-your-schedule", name: schedule.id });

/** `mayChangeAny` of a command: the state machine checks only the owner, not roles or teams. */
export function mayChangeAsOwner(
  { replica }: ApiContext,
  caller: Caller,
  { method, name }: { readonly method: string; readonly name: string },
): boolean {
  const schedule = replica.view.records(SCHEDULE).get(name);
  const isShared = schedule !== undefined && sharedFor(caller, method, schedule) !== undefined;
  return isShared || actorOf(caller, method).anyOwner;
}
