import type { PackReader } from "../../blobs/formats/pack.ts";
import { DamagedPackError, type NextSources, openPack } from "../../blobs/open-pack.ts";
import { InvariantError } from "../../lib/assert.ts";
import { err, ok, type Result } from "../../lib/result.ts";
import { failWith, type NlError, nlError } from "../../model/error-code.ts";
import { locationOf, holdersOf as membersHolding } from "../../scheduler/inputs/blob-holders.ts";
import { BLOB, type BlobRecord } from "../../state/blobs/blob.ts";
import { predatesRestore } from "../../state/cluster/restored-index.ts";
import type { Attempt, NodeRecord } from "../../state/cluster-state.ts";
import { membersAfter } from "../cluster/members-after.ts";
import type { Reader } from "../pipeline/caller.ts";
import type { ApiContext } from "../pipeline/context.ts";
import { barrier } from "../pipeline/read.ts";
import { downloadTurn } from "./download-turn.ts";

/**
 * Consecutive tries at a node that is slow. It outlasts the time after which the cluster declares a
 * silent node lost, which makes it unreachable.
 */
const SLOW_TRIES_MAX = 30;
const SLOW_PAUSE_MILLIS = 250;

export type Results<T> = Iterable<Result<T, NlError>> | AsyncIterable<Result<T, NlError>>;

type StoreRead<T> = {
  readonly read: (pack: PackReader) => AsyncIterable<T>;
  readonly cutOff?: Reader["cutOff"];
};

/** Null = this node. */
type Source = { readonly nodeId: string; readonly address: string } | null;

/** Whether a node of the cluster, or the object store, is recorded as having the blob. */
export const isHeld = ({ replica }: ApiContext, blob: BlobRecord | undefined): blob is BlobRecord =>
  blob !== undefined && membersHolding(replica.view, blob).length > 0;

/** Reads from the store, from whichever holder answers. */
export async function* fromStore<T>(
  context: ApiContext,
  blob: BlobRecord,
  { read, cutOff }: StoreRead<T>,
): AsyncGenerator<Result<T, NlError>> {
  const { replica } = context;
  let isSlow = false;
  // The data may have moved since the read began, or since this node's state was current.
  const nextSources: NextSources = async (excluded, round) => {
    if (round > 0) await pause(context);
    await barrier(context);
    const { sources } = locationOf(replica.view, replica.view.records(BLOB).get(blob.id) ?? blob);
    const left = sources.filter(({ nodeId }) => !excluded.has(nodeId));
    isSlow = left.length > 0 && !mayRetry(context, round);
    return isSlow ? [] : left;
  };
  const turn = await downloadTurn(context, blob.sizeBytes, cutOff);
  try {
    const pack = openPack(context.data, locationOf(replica.view, blob), nextSources);
    for await (const item of read(pack)) {
      turn.unreadMillis = 0;
      yield ok(item);
      turn.unreadMillis = null;
    }
  } catch (error) {
    if (error instanceof InvariantError) throw error;
    const what = `the ${blob.content === "files" ? "artifacts" : "output"} of attempt ${blob.attemptId}`;
    const sentence = `cannot read ${what}: ${(error as Error).message}; no other reachable node has a copy`;
    const retryAfterMillis = error instanceof DamagedPackError && !isSlow ? 0 : 1_000;
    yield failWith(isSlow ? "overloaded" : "unreachable", sentence, COPY_HINT, retryAfterMillis);
  } finally {
    turn.end();
  }
}

const mayRetry = ({ stopping }: ApiContext, tries: number): boolean =>
  tries < SLOW_TRIES_MAX && !stopping.aborted;

const pause = ({ platform }: ApiContext): Promise<void> =>
  new Promise((resolve) => platform.timers.after(SLOW_PAUSE_MILLIS, resolve));

const COPY_HINT =
  "data gets a second copy after its job finishes, if space and the copy-limit setting allow it";
const RESTORE_HINT =
  "the job ran before the cluster was restored, and a backup holds no output or artifacts (nl help backups)";

/**
 * Reads what is not in the store: from the task host of the attempt's node, or else from a copy that
 * an earlier version made. `read` is called for each source, and resumes where the previous one stopped.
 * After an error, this node's state shows whether the data has moved to the store.
 */
export async function* fromTaskHost<T>(
  context: ApiContext,
  attempt: Attempt,
  read: (source: Source) => AsyncIterable<Result<T, NlError>>,
): AsyncGenerator<Result<T, NlError>> {
  let failure = noSource(attempt);
  for (const { id, rpcAddress } of holdersOf(context, attempt)) {
    const source = id === context.nodeId ? null : { nodeId: id, address: rpcAddress };
    const failed = yield* untilFailure(context, () => read(source), id === attempt.nodeId);
    if (failed === null) return;
    if (id === attempt.nodeId) failure = failed;
  }
  await barrier(context);
  if (predatesRestore(context.replica.view, attempt.fence))
    yield err({ ...failure, hint: RESTORE_HINT });
  else yield err(attempt.state === "exited" ? withoutCopy(failure) : failure);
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
  context: ApiContext,
  read: () => AsyncIterable<Result<T, NlError>>,
  waitsIfSlow: boolean,
): AsyncGenerator<Result<T, NlError>, NlError | null> {
  for (let tries = 1; ; tries++) {
    let failure: NlError | null = null;
    for await (const item of read()) {
      if (!item.ok) {
        failure = item.error;
        break;
      }
      tries = 0;
      yield item;
    }
    if (!waitsIfSlow || failure?.code !== "overloaded" || !mayRetry(context, tries)) return failure;
    await pause(context);
  }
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
