import { err, ok } from "../../lib/result.ts";
import type { Job } from "../../state/cluster-state.ts";
import { specOf } from "../../state/jobs/spec-of.ts";
import { withView } from "../operations/handler.ts";
import { notACursor } from "./list-jobs.ts";
import { queuePage } from "./queue-page.ts";
import { resolveJob } from "./resolve-job.ts";
import { whyWaiting } from "./why-waiting.ts";

const LIMIT_DEFAULT = 100;
const LIMIT_MAX = 1_000;

/** Lists pending jobs in the order in which they will start. */
export const listQueue = withView<"listQueue">(({ context, view, request }) => {
  const page = queuePage(view, request.cursor, Math.min(request.limit || LIMIT_DEFAULT, LIMIT_MAX));
  if (page === null) return err(notACursor());
  const why = whyWaiting(context);
  const jobs = page.jobs.flatMap((job) => {
    const waiting = why.of(job.id);
    return waiting ? { ...rowOf(job), position: waiting.position, waitingFor: waiting.words } : [];
  });
  return ok({ ...page, jobs, total: view.counts.pending, index: view.appliedIndex });
});

function rowOf({ id, spec, principal, submittedAt }: Job) {
  const { name, priority } = specOf(spec);
  return { id, name, priority, principal, submittedAt };
}

export const explainJob = withView<"explainJob">(({ context, view, request }) => {
  const job = resolveJob(view, request.jobId);
  if (!job.ok) return job;
  const { id, state } = job.value;
  const why = whyWaiting(context);
  const waiting = why.inDetail(id);
  return ok({
    id,
    state,
    position: waiting?.position ?? 0,
    waitingFor: why.inWords(id),
    nodes: [...(waiting?.nodes ?? [])],
  });
});
