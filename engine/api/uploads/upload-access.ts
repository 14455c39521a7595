import { ok, type Result } from "../../lib/result.ts";
import type { NlError } from "../../model/error-code.ts";
import { type Actor, mayAccess, type Owned } from "../../security/ownership.ts";
import { BLOB } from "../../state/blobs/blob.ts";
import type { ClusterView } from "../../state/cluster-state.ts";
import type { CommandBody, SubmittedJob } from "../../state/command.ts";
import { repeatedJob } from "../../state/lineage/find-lineage.ts";
import {
  blobsOf,
  blobsOfRecord,
  templateUploads,
  uploadsOfTemplate,
} from "../../state/uploads/pinned-uploads.ts";
import { archivesOf, uploadList } from "../../state/uploads/upload-list.ts";
import { membersAfter } from "../cluster/members-after.ts";
import { authorOf, type Caller } from "../pipeline/caller.ts";
import type { ApiContext } from "../pipeline/context.ts";
import { hasUploadAt } from "./uploads.ts";

/** The uploads that a command names for the first time: those it takes over need no permission. */
export function uploadsNamedBy(view: ClusterView, body: CommandBody): readonly string[] {
  if (body.kind === "submit-jobs") return body.jobs.flatMap((job) => newBlobsOf(view, job));
  if (body.kind === "submit-flow") return body.flow.jobs.flatMap((job) => newBlobsOf(view, job));
  if (body.kind === "put-template") return uploadsOfTemplate(body.definition);
  if (body.kind !== "put-schedule") return [];
  const named = body.order.jobs.flatMap(({ spec }) => blobsOf(spec));
  // Finding the earlier uploads reads the changes of all schedules.
  if (named.length === 0) return [];
  // A new owner needs its own permission for every upload. An administrator can read them anyway.
  const before =
    body.takeOver && !body.mayUseAll
      ? []
      : (view.upward.schedules(view).get(body.name)?.jobs ?? []);
  const earlier = body.mayUseAll ? earlierUploads(view, body.name) : [];
  const kept = new Set([...before.flatMap(({ spec }) => blobsOf(spec)), ...earlier]);
  return named.filter((hash) => !kept.has(hash));
}

/** The uploads of a schedule's recent definitions that are still stored, whoever owned them. */
function earlierUploads(view: ClusterView, name: string): readonly string[] {
  return view.upward
    .recentDefinitions(view, view.appliedAt)
    .filter(({ id }) => id === name)
    .flatMap(({ jobs }) => jobs.flatMap(({ spec }) => blobsOf(spec)))
    .filter((hash) =>
      archivesOf(view, hash).every((id) => (view.records(BLOB).get(id)?.holders.length ?? 0) > 0),
    );
}

/** Without those that a rerun keeps from its job: permission to rerun is checked elsewhere. */
export function newBlobsOf(view: ClusterView, { spec, rerunOf }: SubmittedJob): readonly string[] {
  const before = repeatedJob(view, rerunOf);
  const kept = before === undefined ? [] : blobsOfRecord(before.spec);
  return blobsOf(spec).filter((hash) => !kept.includes(hash));
}

/**
 * Those of `hashes` that the caller may not name. A hash is no permission: the caller has sent the
 * bytes to a server, or has a job or schedule with that upload, or a template shares it with
 * everybody. An error: a server that may know more did not answer.
 */
export async function foreignUploads(
  context: ApiContext,
  caller: Caller,
  hashes: ReadonlySet<string>,
): Promise<Result<ReadonlySet<string>, NlError>> {
  const { principal } = caller;
  if (principal.kind !== "user") return ok(hashes);
  const open = new Set<string>();
  const { view } = context.replica;
  for (const hash of hashes) {
    const isSender = uploadList(view, hash)?.senders.includes(authorOf(principal));
    if (!isSender && !(await context.uploads.has(hash, principal.name))) open.add(hash);
  }
  if (open.size === 0) return ok(open);
  removeOwn(view, { principal: authorOf(principal) }, open);
  for (const hash of open) {
    const isOwn = await anyYes(
      membersAfter(view, context.nodeId).map((node) =>
        hasUploadAt(context, caller, { node, hash }),
      ),
    );
    if (!isOwn.ok) return isOwn;
    if (isOwn.value) open.delete(hash);
  }
  return ok(open);
}

/** Removes from `hashes` those that the replicated state shows to be the actor's, or everybody's. */
function removeOwn(view: ClusterView, actor: Actor, hashes: Set<string>): void {
  const note = (object: Owned, named: readonly string[]): void => {
    for (const hash of named) if (mayAccess(actor, object)) hashes.delete(hash);
  };
  for (const hash of templateUploads(view)) hashes.delete(hash);
  const earlier = view.upward.recentDefinitions(view, view.appliedAt);
  for (const schedule of [...view.upward.schedules(view).values(), ...earlier]) {
    for (const { spec } of schedule.jobs) note(schedule, blobsOf(spec));
  }
  for (const job of view.newestFirst()) {
    if (hashes.size === 0) break;
    note(job, blobsOfRecord(job.spec));
  }
}

type AccessResult = Result<boolean, NlError>;

/** The first yes, without waiting for a server that hangs; else the first error; else no. */
function anyYes(answers: readonly Promise<AccessResult>[]): Promise<AccessResult> {
  const yes = Promise.withResolvers<AccessResult>();
  const all = Promise.all(
    answers.map(async (pending) => {
      const answer = await pending;
      if (answer.ok && answer.value) yes.resolve(answer);
      return answer;
    }),
  );
  return Promise.race([yes.promise, all.then((got) => got.find((one) => !one.ok) ?? ok(false))]);
}
