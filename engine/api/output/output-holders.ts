import type { PackReader } from "../../blobs/formats/pack.ts";
import { openPack } from "../../blobs/open-pack.ts";
import { InvariantError } from "../../lib/assert.ts";
import { err, ok, type Result } from "../../lib/result.ts";
import { failWith, type NlError, nlError } from "../../model/error-code.ts";
import { locationOf, holdersOf as membersHolding } from "../../scheduler/inputs/blob-holders.ts";
import type { BlobRecord } from "../../state/blobs/blob.ts";
import type { Attempt, NodeRecord } from "../../state/cluster-state.ts";
import { membersAfter } from "../cluster/members-after.ts";
import type { ApiContext } from "../pipeline/context.ts";

/** Null = this node. */
type Source = { readonly nodeId: string; readonly address: string } | null;

/** Whether a node of the cluster, or the object store, is recorded as having the blob. */
export const isHeld = ({ replica }: ApiContext, blob: BlobRecord | undefined): blob is BlobRecord =>
  blob !== undefined && membersHolding(replica.view, blob).length > 0;

/** Reads from the store, from whichever holder answers. */
export async function* fromStore<T>(
  context: ApiContext,
  blob: BlobRecord,
  read: (pack: PackReader) => AsyncIterable<T>,
): AsyncGenerator<Result<T, NlError>> {
  try {
    const pack = openPack(context.data, locationOf(context.replica.view, blob));
    for await (const item of read(pack)) yield ok(item);
  } catch (error) {
    if (error instanceof InvariantError) throw error;
    const what = `the ${blob.content === "files" ? "artifacts" : "output"} of attempt ${blob.attemptId}`;
    const sentence = `cannot read ${what}: ${(error as Error).message}; no other reachable node has a copy`;
    yield failWith("unreachable", sentence, COPY_HINT, 1_000);
  }
}

const COPY_HINT = "data up to the copy-limit setting gets a second copy after its job finishes";

/**
 * Reads what is not in the store: from the task host of the attempt's node, or else from a copy that
 * an earlier version made. `read` is called for each source, and resumes where the previous one stopped.
 */
export async function* fromTaskHost<T>(
  context: ApiContext,
  attempt: Attempt,
  read: (source: Source) => AsyncIterable<Result<T, NlError>>,
): AsyncGenerator<Result<T, NlError>> {
  let failure = noSource(attempt);
  for (const { id, rpcAddress } of holdersOf(context, attempt)) {
    const source = id === context.nodeId ? null : { nodeId: id, address: rpcAddress };
    const failed = yield* untilFailure(read(source));
    if (failed === null) return;
    if (id === attempt.nodeId) failure = failed;
  }
  yield err(attempt.state === "exited" ? withoutCopy(failure) : failure);
}

/** A node that is known to be lost is tried last, because the call would take long to fail. */
function holdersOf({ replica }: ApiContext, attempt: Attempt): readonly NodeRecord[] {
  const { view } = replica;
  const ran = view.nodes.get(attempt.nodeId);
  const first = ran === undefined ? [] : [ran];
  // Copies are made only after the attempt finishes.
  const others = attempt.state === "exited" ? membersAfter(view, attempt.nodeId) : [];
  return ran?.liveness === "lost" ? [...others, ...first] : [...first, ...others];
}

async function* untilFailure<T>(
  items: AsyncIterable<Result<T, NlError>>,
): AsyncGenerator<Result<T, NlError>, NlError | null> {
  for await (const item of items) {
    if (!item.ok) return item.error;
    yield item;
  }
  return null;
}

const withoutCopy = (error: NlError): NlError => ({
  ...error,
  message: `${error.message}; no other reachable node has a copy`,
  hint: error.hint === "" ? COPY_HINT : `${error.hint}; ${COPY_HINT}`,
});

const noSource = (attempt: Attempt): NlError =>
  nlError(
    "unreachable",
    `node ${attempt.nodeId}, which ran attempt ${attempt.id}, is no longer in the cluster`,
    "the output was stored only on that node",
  );
