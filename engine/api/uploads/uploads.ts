import {
  JobsService,
  type PutUploadRequest,
  type PutUploadResponse,
} from "../../../proto/gen/nl/v1/jobs.ts";
import {
  type ReadUploadRequest,
  type ReadUploadResponse,
  WorkerService,
} from "../../../proto/gen/nl/v1/worker.ts";
import { assert } from "../../lib/assert.ts";
import { err, ok, type Result } from "../../lib/result.ts";
import { type NlError, nlError } from "../../model/error-code.ts";
import { USER_LIMITS } from "../../model/user-limits.ts";
import type { ForwardedCall } from "../../platform/leader-link.ts";
import { formatPrincipal } from "../../security/identity.ts";
import { accessOf } from "../../security/roles.ts";
import type { NodeRecord } from "../../state/cluster-state.ts";
import { blobsOfRecord } from "../../state/uploads/pinned-uploads.ts";
import { membersAfter } from "../cluster/members-after.ts";
import { authorOf, type Caller } from "../pipeline/caller.ts";
import type { ApiContext } from "../pipeline/context.ts";
import { forwardedAs } from "../pipeline/forwarded-as.ts";
import { readView } from "../pipeline/read.ts";
import { hasLimits } from "../quotas/record-limits.ts";

const HOP_MILLIS = 5_000;

/** Stores a chunk of an uploaded directory on this node and, best effort, on one more. */
export async function putUpload(
  context: ApiContext,
  caller: Caller,
  request: PutUploadRequest,
): Promise<Result<PutUploadResponse, NlError>> {
  const { principal, forwarded } = caller;
  assert(principal.kind === "user", "only users may send uploads");
  // A query takes no disk space, and the leader sends one before it accepts a job.
  const shortage = forwarded && request.data.length === 0 ? null : context.diskShortage();
  if (shortage !== null) return err(nlError("low_disk", shortage, "upload through another node"));
  const limitBytes = hasLimits(caller) ? USER_LIMITS.uploadBytes : Number.POSITIVE_INFINITY;
  const [taken] = await Promise.all([
    context.uploads.put(request, { user: principal.name, limitBytes }),
    forwarded ? null : copy(context, caller, request),
  ]);
  return taken.ok && forwarded ? ok({ ...taken.value, perUser: true }) : taken;
}

/**
 * Whether the caller has sent this upload to another server. Uses the client RPC, so that every
 * version answers. An older server knows only that some user sent it, which `trustsOlder` accepts.
 */
export async function hasUploadAt(
  context: ApiContext,
  caller: Caller,
  {
    node,
    hash,
    trustsOlder,
  }: { readonly node: NodeRecord; readonly hash: string; readonly trustsOlder: boolean },
): Promise<Result<boolean, NlError>> {
  const { path, requestSerialize, responseDeserialize } = JobsService.putUpload;
  const request = requestSerialize({ hash, totalBytes: 1, offset: 0, data: Buffer.alloc(0) });
  const answer = await hop(context, node, { ...forwardedAs(caller), method: path, request });
  if (answer.ok) {
    const { complete, perUser = false } = responseDeserialize(Buffer.from(answer.value));
    return ok(complete && (perUser || trustsOlder));
  }
  const sentence = `node ${node.id}, which may have upload ${hash}, is not responding`;
  return err(nlError("unreachable", sentence, "try again, or send the upload again"));
}

/** Streams an upload to the node that runs the job. */
export async function readUpload(
  context: ApiContext,
  caller: Caller,
  { hash, offset }: ReadUploadRequest,
): Promise<Result<ReadUploadResponse, NlError>> {
  // A worker learns of an attempt from the leader, possibly before this server has applied it.
  if (!mayRead(context, caller, hash)) await readView(context, caller, false);
  if (!mayRead(context, caller, hash)) {
    const sentence = `no attempt assigned to ${authorOf(caller.principal)} uses this upload`;
    return err(
      nlError("forbidden", sentence, "a worker can read only the uploads of its own attempts"),
    );
  }
  const found = /^[0-9a-f]{64}$/.test(hash) ? await context.uploads.read(hash, offset) : null;
  if (found === null) return err(nlError("not_found", `upload ${hash} not found on this node`));
  return ok({ data: Buffer.from(found.data), totalBytes: found.totalBytes });
}

function mayRead({ replica, gatheredFor }: ApiContext, caller: Caller, hash: string): boolean {
  const { principal } = caller;
  if (accessOf(principal, WorkerService.readUpload.path) === "all") return true;
  if (principal.kind !== "node") return false;
  return replica.view.liveAttempts(principal.nodeId).some(({ id, jobId }) => {
    const job = replica.view.jobs.get(jobId);
    return gatheredFor.get(id)?.has(hash) || (job && blobsOfRecord(job.spec).includes(hash));
  });
}

/**
 * Fetches an upload from any member that has it. If none has it, the task host reports the missing
 * file, and the job fails with that reason.
 */
export async function fetchUpload(context: ApiContext, hash: string): Promise<void> {
  if ((await context.uploads.read(hash, 0)) !== null) return;
  for (const node of others(context)) if (await fetchFrom(context, node, hash)) return;
}

async function fetchFrom(context: ApiContext, node: NodeRecord, hash: string): Promise<boolean> {
  const { path, requestSerialize, responseDeserialize } = WorkerService.readUpload;
  const principal = formatPrincipal({ kind: "node", nodeId: context.nodeId });
  for (let offset = 0; ; ) {
    const request = requestSerialize({ hash, offset });
    const answer = await hop(context, node, { principal, shown: null, method: path, request });
    if (!answer.ok) return false;
    const { data, totalBytes } = responseDeserialize(Buffer.from(answer.value));
    const taken = await context.uploads.put({ hash, totalBytes, offset, data });
    if (!taken.ok || taken.value.complete) return taken.ok;
    // Another transfer of the same upload is in progress, or was started earlier.
    if (taken.value.offset === offset && data.length === 0) return false;
    offset = taken.value.offset;
  }
}

/** Copies to the next live member. If it misses a chunk, its partial copy is deleted later. */
async function copy(context: ApiContext, caller: Caller, request: PutUploadRequest): Promise<void> {
  const [next] = others(context);
  if (next === undefined) return;
  const { path, requestSerialize } = JobsService.putUpload;
  const call = { ...forwardedAs(caller), method: path, request: requestSerialize(request) };
  await hop(context, next, call);
}

const others = ({ nodeId, replica }: ApiContext): readonly NodeRecord[] =>
  membersAfter(replica.view, nodeId);

function hop(
  { leaderLink }: ApiContext,
  node: NodeRecord,
  call: Omit<ForwardedCall, "timeoutMillis">,
): Promise<Result<Uint8Array, NlError>> {
  const target = { nodeId: node.id, address: node.rpcAddress };
  return new Promise((resolve) => {
    leaderLink.call(target, { ...call, timeoutMillis: HOP_MILLIS }, resolve);
  });
}
