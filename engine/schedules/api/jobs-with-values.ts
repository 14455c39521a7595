import { isDeepStrictEqual } from "node:util";
import { SchedulesService } from "../../../proto/gen/nl/v1/schedules.ts";
import { ownerName } from "../../api/access/as-owner.ts";
import { isAdmin, markFor } from "../../api/access/node-account.ts";
import { ENTRY_SPEC_BYTES_MAX } from "../../api/jobs/submit/submit-job.ts";
import { actorOf, type Caller } from "../../api/pipeline/caller.ts";
import type { ApiContext } from "../../api/pipeline/context.ts";
import { err, ok, type Result } from "../../lib/result.ts";
import { type NlError, nlError } from "../../model/error-code.ts";
import { mayAccess } from "../../security/ownership.ts";
import { notYourUpload } from "../../state/access/rejection.ts";
import { markOf, markSpec, strongestMark } from "../../state/access/restricted-spec.ts";
import { rejectSecrets } from "../../state/jobs/submit-jobs.ts";
import { rejectionError } from "../../state/rejection-table.ts";
import { blobsOf } from "../../state/uploads/pinned-uploads.ts";
import type { Schedule, ScheduledJob } from "../state/schedule.ts";
import { admitJobs } from "./admit-jobs.ts";
import { renderJobs } from "./schedule-parameters.ts";

type Request = { readonly schedule: Schedule; readonly given: Readonly<Record<string, string>> };

/**
 * The jobs of a run with its own parameter values; undefined if all are the defaults. Values change
 * what runs under the owner's name, so they need the same permission as changing the schedule, and the
 * jobs get no right that either the schedule or the caller lacks.
 */
export async function jobsWithValues(
  context: ApiContext,
  caller: Caller,
  { schedule, given }: Request,
): Promise<Result<readonly ScheduledJob[] | undefined, NlError>> {
  if (Object.keys(given).length === 0) return ok(undefined);
  const { id: name, source, principal } = schedule;
  const forbidden = rejectOwnValues(caller, schedule, { what: "parameters", flag: "-p" });
  if (forbidden !== null) return err(forbidden);
  if (source === "") return err(noParameters(name));
  const rendered = await renderJobs({ name, source }, given);
  if (!rendered.ok) return rendered;
  if (await hasDefaults(schedule, rendered.value.jobs)) return ok(undefined);
  const admitted = admitJobs(context, rendered.value);
  if (!admitted.ok) return admitted;
  const { jobs } = admitted.value;
  const rejection = rejectSize(name, jobs) ?? rejectNewUpload(schedule, jobs);
  if (rejection !== null) return err(rejection);
  const secrets = jobs.flatMap((job) => job.secrets);
  const author = { state: context.replica.view, principal };
  const denied = rejectSecrets(author, { secrets }, schedule.mayUseAll && isAdmin(caller));
  if (denied !== null) return err(rejectionError(denied));
  const stored = schedule.jobs.map(({ spec }) => markOf(spec));
  const mark = strongestMark([markFor(caller, context.replica.view), ...stored]);
  return ok(jobs.map((job) => ({ ...job, spec: markSpec(job.spec, mark) })));
}

export function rejectOwnValues(
  caller: Caller,
  schedule: Schedule,
  { what, flag }: { readonly what: string; readonly flag: string },
): NlError | null {
  if (mayAccess(actorOf(caller, SchedulesService.putSchedule.path), schedule)) return null;
  const message = `schedule ${schedule.id} belongs to ${ownerName(schedule)}: only its owner or an administrator can set ${what}`;
  return nlError("forbidden", message, `omit ${flag} to use the defaults`);
}

const noParameters = (name: string): NlError =>
  nlError(
    "invalid_argument",
    `schedule ${name} has no parameters`,
    "declare them next to jobs: nl help schedules",
  );

/** A value can equal its default without being spelled like it, so the jobs are compared. */
async function hasDefaults({ id: name, source }: Schedule, jobs: unknown): Promise<boolean> {
  const regular = await renderJobs({ name, source }, {});
  return regular.ok && isDeepStrictEqual(regular.value.jobs, jobs);
}

function rejectSize(name: string, jobs: readonly ScheduledJob[]): NlError | null {
  const bytes = jobs.reduce((sum, { spec }) => sum + spec.length, 0);
  if (bytes <= ENTRY_SPEC_BYTES_MAX) return null;
  const message = `the run of ${name} is too large: ${bytes} bytes (limit: ${ENTRY_SPEC_BYTES_MAX})`;
  return nlError("too_large", message, "use shorter values: every step gets a copy");
}

/** Only the uploads of the stored jobs were checked against the owner, and only those are kept. */
function rejectNewUpload(schedule: Schedule, jobs: readonly ScheduledJob[]): NlError | null {
  const known = new Set(schedule.jobs.flatMap(({ spec }) => blobsOf(spec)));
  const other = jobs.flatMap(({ spec }) => blobsOf(spec)).find((hash) => !known.has(hash));
  return other === undefined ? null : notYourUpload(other);
}
