import { isOwner } from "../../api/access/as-owner.ts";
import { maySeeValues } from "../../api/jobs/redact-job.ts";
import type { Caller } from "../../api/pipeline/caller.ts";
import type { ApiContext } from "../../api/pipeline/context.ts";
import { finderFor, hiddenSecrets, mayKnow } from "../../api/secrets/hidden-secrets.ts";
import { mayUseAll } from "../../api/secrets/secrets.ts";
import type { JobId } from "../../model/ids.ts";
import { REDACTED } from "../../model/jobs/redacted.ts";
import type { ClusterView } from "../../state/cluster-state.ts";
import { SECRET, type Secret } from "../../state/secrets/secret.ts";
import { CARRIED_VALUE, valueId } from "../state/runs/carried-value.ts";
import { SCHEDULE, type Schedule } from "../state/schedule.ts";

/** The text of a carried result, as one caller may see it. */
export type CarriedReader = (view: ClusterView, id: string | undefined) => string | undefined;

/** Decrypts the schedule's secrets in advance. A value that may have any other is hidden whole. */
export async function carriedReader(
  context: ApiContext,
  caller: Caller,
  name: string,
): Promise<CarriedReader> {
  const before = context.replica.view;
  const known = before.records(SCHEDULE).get(name);
  const hidden = known && maySeeValues(caller, known) ? hiddenOf(before, caller, known) : [];
  const opened = hidden.flatMap((current) => (current ? { name: current.id, current } : []));
  const finder = await finderFor(context, opened);
  const isOpened = (secret: Secret | null): boolean =>
    opened.some(({ current }) => current.sealed === secret?.sealed);
  return (view, id) => {
    const value = view.records(CARRIED_VALUE).get(id ?? "");
    const schedule = view.records(SCHEDULE).get(name);
    if (value === undefined || schedule === undefined) return undefined;
    const secrets = secretsIn(view, caller, { ...value, schedule });
    if (secrets.length === 0) return value.text;
    const isMaskable = finder.ok && secrets.every(isOpened);
    return (isMaskable && finder.value?.maskJson(value.text)) || REDACTED;
  };
}

/** Null for a secret that has been removed. */
function hiddenOf(view: ClusterView, caller: Caller, schedule: Schedule): (Secret | null)[] {
  if (mayUseAll(caller)) return [];
  return schedule.jobs
    .flatMap(({ secrets }) => secrets)
    .map((name) => view.records(SECRET).get(name) ?? null)
    .filter((secret) => (secret ? !mayKnow(caller, secret) : !isOwner(caller, schedule)));
}

/** The hidden secrets that a value may contain. Null for one whose value has changed since. */
function secretsIn(
  view: ClusterView,
  caller: Caller,
  {
    id,
    jobId,
    schedule,
  }: { readonly id: string; readonly jobId: JobId | ""; readonly schedule: Schedule },
): (Secret | null)[] {
  if (jobId === "") return hiddenOf(view, caller, schedule);
  const job = view.jobs.get(jobId);
  if (job !== undefined && valueId(job) === id) {
    return hiddenSecrets({ view, caller }, job).map(({ current }) => current);
  }
  // Of a deleted job, only the index of its submission is known.
  const isUnchanged = (secret: Secret | null): boolean =>
    secret !== null &&
    secret.earlierUpdates === undefined &&
    secret.usersSince < Number.parseInt(id, 10);
  return hiddenOf(view, caller, schedule).map((secret) => (isUnchanged(secret) ? secret : null));
}
