import { err, type Result } from "../../lib/result.ts";
import { type NlError, nlError } from "../../model/error-code.ts";
import { COPY_BYTES_MAX } from "../../platform/copy-store.ts";
import type { Attempt, NodeRecord } from "../../state/cluster-state.ts";
import { membersAfter } from "../cluster/members-after.ts";
import type { ApiContext } from "../pipeline/context.ts";

/** Null = this node. */
type Source = { readonly nodeId: string; readonly address: string } | null;

/**
 * Reads an attempt's output or artifacts from the node that ran it, or else from a node with a
 * copy. `read` is called for each source, and resumes where the previous one stopped.
 */
export async function* fromHolders<T>(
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
  hint:
    `${error.hint === "" ? "" : `${error.hint}; `}up to ${COPY_BYTES_MAX / 1024 / 1024} MiB ` +
    "are replicated after a job finishes",
});

const noSource = (attempt: Attempt): NlError =>
  nlError(
    "unreachable",
    `node ${attempt.nodeId}, which ran attempt ${attempt.id}, is no longer in the cluster`,
    "the output was stored only on that node",
  );
