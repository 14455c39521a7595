import type { SavedPiece, SaveSnapshotRequest } from "../../../proto/gen/nl/v1/cluster.ts";
import { err, ok, type Result } from "../../lib/result.ts";
import { type NlError, nlError } from "../../model/error-code.ts";
import { SNAPSHOT_LACKS_SECRETS } from "../../model/wire/plain-snapshot.ts";
import type { StorageError } from "../../platform/log-store.ts";
import type { HeldSnapshot, HoldFailure } from "../../replica/snapshots/snapshot-holds.ts";
import { SECRET } from "../../state/secrets/secret.ts";
import type { Caller, Reader } from "../pipeline/caller.ts";
import type { ApiContext } from "../pipeline/context.ts";
import { raftStopped } from "../pipeline/errors.ts";
import { readView } from "../pipeline/read.ts";

const CHUNK_BYTES = 256 * 1024;

/** Streams every write acknowledged before the call, at the pace of the reader. */
export async function* saveSnapshot(
  context: ApiContext,
  caller: Reader,
  { noSecrets = false }: SaveSnapshotRequest,
): AsyncGenerator<Result<SavedPiece, NlError>> {
  const read = await readView(context, caller, false);
  if (!read.ok) return yield read;
  if (!noSecrets && read.value.view.records(SECRET).size > 0)
    return yield err(SNAPSHOT_LACKS_SECRETS);
  const held = await holdSnapshot(context, caller);
  if (!held.ok) return yield held;
  try {
    yield ok({ kind: { $case: "snapshot", value: headOf(held.value) } });
    for await (const chunk of snapshotBytes(held.value)) {
      if (caller.signal.aborted) return;
      yield chunk.ok ? ok({ kind: { $case: "data", value: chunk.value } }) : chunk;
    }
  } finally {
    held.value.release();
  }
}

/** A snapshot with every write that was acknowledged before the call. The caller releases it. */
export async function holdSnapshot(
  context: ApiContext,
  caller: Caller,
): Promise<Result<HeldSnapshot, NlError>> {
  const read = await readView(context, caller, false);
  if (!read.ok) return read;
  const held = await new Promise<Result<HeldSnapshot, HoldFailure>>((resolve) =>
    context.replica.holdSnapshot(read.value.view.appliedIndex, resolve),
  );
  return held.ok ? held : err(notMade(held.error));
}

export async function* snapshotBytes(
  held: HeldSnapshot,
): AsyncGenerator<Result<Uint8Array, NlError>> {
  for (let offset = 0; ;) {
    const chunk = await readAt(held, offset);
    if (!chunk.ok) return yield err(unreadable(chunk.error.detail));
    if (chunk.value.length === 0) return;
    offset += chunk.value.length;
    yield chunk;
  }
}

const readAt = (held: HeldSnapshot, offset: number): Promise<Result<Uint8Array, StorageError>> =>
  new Promise((resolve) => held.read(offset, CHUNK_BYTES, resolve));

export function headOf({ snapshot }: HeldSnapshot) {
  const { index, term, conf, id, bytes, sha256 } = snapshot;
  const members = {
    voters: [...conf.voters],
    votersOutgoing: [...conf.votersOutgoing],
    learners: [...conf.learners],
    learnersNext: [...conf.learnersNext],
    autoLeave: conf.autoLeave,
  };
  return { index, term, conf: members, id, bytes, sha256 };
}

function notMade(failure: HoldFailure): NlError {
  if (failure.kind === "stopped") return raftStopped();
  const code = failure.kind === "full" ? "low_disk" : "refused";
  return nlError(code, `cannot create a snapshot: ${failure.detail}`, "try another node");
}

const unreadable = (why: string): NlError =>
  nlError("refused", `cannot read the snapshot of this node: ${why}`, "try another node");
