import { JobsService } from "../../../proto/gen/nl/v1/jobs.ts";
import { err, ok } from "../../lib/result.ts";
import { unknownJob } from "../../state/jobs/rejection.ts";
import { withView } from "../operations/handler.ts";
import { rejectUnlessOwner } from "../pipeline/caller.ts";
import { proposeOne } from "../pipeline/propose.ts";
import { resolveJob } from "./resolve-job.ts";

/** Runs on the leader. Idempotent: repeating an acknowledged cancel changes nothing. */
export const cancelJob = withView<"cancelJob">(async ({ context, caller, view, request }) => {
  const found = resolveJob(view, request.jobId);
  if (!found.ok) return found;
  const { id } = found.value;
  const rejection = rejectUnlessOwner(caller, JobsService.cancelJob.path, found.value);
  if (rejection !== null) return err(rejection);

  const cancelled = await proposeOne(context, caller, {
    body: { kind: "cancel-job", jobId: id },
    subject: `cancelling job ${id}`,
  });
  if (!cancelled.ok) return cancelled;
  const job = context.replica.view.jobs.get(id);
  if (job === undefined) return err(unknownJob(id));
  return ok({ jobId: id, state: job.state, index: cancelled.value.index });
});
