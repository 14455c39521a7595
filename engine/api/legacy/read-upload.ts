import { WorkerService } from "../../../proto/gen/nl/v1/worker.ts";
import { ok } from "../../lib/result.ts";
import { failWith } from "../../model/error-code.ts";
import { accessOf } from "../../security/roles.ts";
import { blobsOfRecord } from "../../state/uploads/pinned-uploads.ts";
import type { Handler } from "../operations/handler.ts";
import { authorOf, type Caller } from "../pipeline/caller.ts";
import type { ApiContext } from "../pipeline/context.ts";
import { readView } from "../pipeline/read.ts";

/** Serves an upload to a node below feature level 6. Newer ones call `Blobs.ReadBlobs`. */
export const readUpload: Handler<"readUpload"> = async (context, caller, { hash, offset }) => {
  // A worker learns of an attempt from the leader, possibly before this server has applied it.
  if (!mayRead(context, caller, hash)) await readView(context, caller, false);
  if (!mayRead(context, caller, hash)) {
    const sentence = `no attempt assigned to ${authorOf(caller.principal)} uses this upload`;
    return failWith(
      "forbidden",
      sentence,
      "a worker can read only the uploads of its own attempts",
    );
  }
  const found = /^[0-9a-f]{64}$/.test(hash) ? await context.uploads.read(hash, offset) : null;
  if (found === null) return failWith("not_found", `upload ${hash} not found on this node`);
  return ok({ data: Buffer.from(found.data), totalBytes: found.totalBytes });
};

function mayRead({ replica, olderWorkers }: ApiContext, caller: Caller, hash: string): boolean {
  const { principal } = caller;
  if (accessOf(principal, WorkerService.readUpload.path) === "all") return true;
  if (principal.kind !== "node") return false;
  return replica.view.liveAttempts(principal.nodeId).some(({ id, jobId }) => {
    const job = replica.view.jobs.get(jobId);
    return olderWorkers.uploadOf(id) === hash || (job && blobsOfRecord(job.spec).includes(hash));
  });
}
