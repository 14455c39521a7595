import type { PutScheduleRequest } from "../../../proto/gen/nl/v1/schedules.ts";
import { isOwner } from "../../api/access/as-owner.ts";
import { maySeeValues } from "../../api/jobs/redact-job.ts";
import type { Caller } from "../../api/pipeline/caller.ts";
import type { ApiContext } from "../../api/pipeline/context.ts";
import { proposeOne } from "../../api/pipeline/propose.ts";
import { ok, type Result } from "../../lib/result.ts";
import { type NlError, nlError } from "../../model/error-code.ts";
import { ORIGIN_LEVEL } from "../../model/feature-level.ts";
import type { ClusterView } from "../../state/cluster-state.ts";
import type { PutSchedule } from "../state/put-schedule.ts";
import type { Schedule } from "../state/schedule.ts";

type Change = Pick<PutScheduleRequest, "origin"> & {
  readonly known: Schedule | undefined;
  /** The owner after the change. */
  readonly principal: string;
};

/** Linux's limit for a path. */
const ORIGIN_BYTES_MAX = 4096;

export const rejectOrigin = (origin = ""): NlError | null =>
  Buffer.byteLength(origin) <= ORIGIN_BYTES_MAX
    ? null
    : nlError("invalid_argument", `the path of the file is longer than ${ORIGIN_BYTES_MAX} bytes`);

/** The `origin` of the command, if it changes. It always names a file of the schedule's owner. */
export function changedOrigin(
  view: ClusterView,
  caller: Caller,
  { origin, known, principal }: Change,
): Pick<PutSchedule, "origin"> {
  if (view.featureLevel < ORIGIN_LEVEL) return {};
  const keepsOwner = known?.principal === principal;
  if (keepsOwner && !isOwner(caller, known)) return {};
  const wanted = origin ?? (keepsOwner ? known.origin : undefined) ?? "";
  return wanted === (known?.origin ?? "") ? {} : { origin: wanted };
}

/** Stores the file of a schedule whose definition is unchanged. Returns the index to read from. */
export async function storeOrigin(
  context: ApiContext,
  owner: Caller,
  { name, origin }: PutSchedule,
): Promise<Result<{ readonly index: number }, NlError>> {
  if (origin === undefined) return ok({ index: context.replica.view.appliedIndex });
  const body = { kind: "set-schedule-origin", name, origin } as const;
  return await proposeOne(context, owner, { body, subject: `setting schedule ${name}` });
}

/** A path can name a customer or an account, so it is as private as the definition. */
export const visibleOrigin = (caller: Caller, schedule: Schedule): Pick<Schedule, "origin"> =>
  schedule.origin !== undefined && maySeeValues(caller, schedule)
    ? { origin: schedule.origin }
    : {};
