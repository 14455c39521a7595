import type { Index } from "../../../engine/model/ids.ts";
import type { Boot, Entry, SnapshotMeta } from "../../../engine/raft/types.ts";
import { must } from "../checker.ts";
import type { ChainedJob } from "./log-image.ts";

/** An ordered disk operation: a Raft persist job, or recording a snapshot that this node made. */
export type DiskOp =
  | { readonly kind: "job"; readonly job: ChainedJob }
  | { readonly kind: "record"; readonly snapshot: SnapshotMeta };

/** A real log behind a simulated disk. It receives every durable write and serves all reads. */
export interface DiskBacking {
  boot(): Boot;
  perform(ops: readonly DiskOp[]): void;
  truncateBefore(index: Index): void;
  entries(lo: Index, hi: Index, maxBytes: number): readonly Entry[] | "compacted";
  crash(): void;
}

const NAME = "the store is what it should be";

/** The real store must agree with the model. Only the commit index may lag. */
export function mustAgree(real: Boot, model: Boot): void {
  // A directory is made with a hard state, the image of a founder without one.
  const [term, votedFor] = [model.hardState?.term, model.hardState?.votedFor];
  const summary = ({ hardState, ...boot }: Boot): string =>
    JSON.stringify([
      ...[term === undefined || hardState?.term === term],
      ...[votedFor === undefined || hardState?.votedFor === votedFor, boot.snapshot?.id ?? null],
      ...[boot.lastIndex, boot.termRuns, boot.confEntries.map(({ index }) => index), boot.damaged],
    ]);
  must(summary(real) === summary(model), NAME, () => {
    return `it finds ${summary(real)}, not ${summary(model)}`;
  });
  const [found, known] = [real.hardState?.commit ?? 0, model.hardState?.commit ?? 1];
  must(found <= known, NAME, () => `it finds commit ${found}, beyond ${known}`);
  // A change is only appended when the one before is committed, and comes with that news (P12): a
  // node that forgot it would count the votes of members of long ago.
  const open = real.confEntries.filter(({ index }) => index > found);
  must(real.damaged || open.length <= 1, NAME, () => {
    return `it finds commit ${found}, and after it the changes ${open.map(({ index }) => index)}`;
  });
}
