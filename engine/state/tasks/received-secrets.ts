import type { JobId } from "../../model/ids.ts";
import type { Attempt, ClusterView, Job } from "../cluster-state.ts";
import { specOf } from "../jobs/spec-of.ts";
import { SECRET, type Secret } from "../secrets/secret.ts";

/** A secret whose value may have reached a job. */
export type ReceivedSecret = {
  readonly name: string;
  /** Null if the secret has been set or removed since. The cluster keeps no earlier value. */
  readonly current: Secret | null;
  /** The secret is known not to have been removed since. */
  readonly isSameRecord: boolean;
};

/** The job's own secrets, and those that results, files or a carried result can bring it. */
export function receivedSecrets(
  view: ClusterView,
  job: Job,
  {
    isDirectOnly,
    attempt,
  }: { readonly isDirectOnly: boolean; readonly attempt?: Attempt | undefined },
): ReceivedSecret[] {
  if (isDirectOnly) return ownSecrets(view, job, attempt);
  const sources = new Set([job]);
  for (const source of sources) {
    for (const { job: id } of source.spec.relates ? specOf(source.spec).after : []) {
      const earlier = view.jobs.get(id as JobId);
      if (earlier?.principal === job.principal) sources.add(earlier);
    }
  }
  return [
    ...[...sources].flatMap((one) => ownSecrets(view, one, one === job ? attempt : undefined)),
    ...ofSchedule(view, job),
  ];
}

/** Without `attempt`, those of the last attempt that started. */
function ownSecrets(view: ClusterView, job: Job, attempt: Attempt | undefined): ReceivedSecret[] {
  const { secrets } = specOf(job.spec);
  if (secrets.length === 0) return [];
  const isArray = job.links?.elements != null;
  const started =
    attempt ?? view.attemptsOf(job.id).findLast(({ startedAt }) => startedAt !== null);
  const since = isArray ? job.submittedAt : started?.assignedAt;
  if (since === undefined) return [];
  return secrets.map(({ name }) => {
    const secret = view.records(SECRET).get(name);
    if (secret === undefined) return { name, current: null, isSameRecord: false };
    const [oldest = secret.updatedAt] = secret.earlierUpdates ?? [];
    const isSameRecord = oldest <= since || secret.usersSince < job.submittedIndex;
    return { name, current: secret.updatedAt <= since ? secret : null, isSameRecord };
  });
}

/** An earlier run, or a step that has been deleted, can have passed on the secret of any step. */
function ofSchedule(view: ClusterView, { scheduled }: Job): ReceivedSecret[] {
  const schedule = scheduled ? view.upward.schedules(view).get(scheduled.schedule) : undefined;
  return (schedule?.jobs ?? [])
    .flatMap(({ secrets }) => secrets)
    .flatMap((name) => {
      const current = view.records(SECRET).get(name);
      return current === undefined ? [] : { name, current, isSameRecord: true };
    });
}
