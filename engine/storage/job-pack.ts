import type { Index, PeerId, Term } from "../model/ids.ts";
import type { Entry, PersistJob, SnapshotMeta } from "../raft/types.ts";
import { packEntries, unpackEntries } from "./entry-pack.ts";

/**
 * Packs persist jobs into one buffer. Passing an object to another thread costs twice as much as
 * passing its bytes, which was a sixth of the main thread's time on a lightly loaded node.
 */

/** Layout: total size of the headers (u32), the headers, then the entries of all jobs. */
const PREFIX_BYTES = 4;
/** seq, term, vote, commit (f64 each), entries (u32), bytes of the snapshot's record (u32), flags. */
const HEAD_BYTES = 41;
const FSYNC = 1;
const HARD_STATE = 2;
const REPAIR = 4;

export function packJobs(jobs: readonly PersistJob[]): Uint8Array {
  const merged = mergeJobs(jobs);
  const snapshots = merged.map(({ snapshot }) => encodeSnapshotMeta(snapshot));
  let headBytes = PREFIX_BYTES;
  for (const { length } of snapshots) headBytes += HEAD_BYTES + length;
  const entries = merged.length === 1 ? jobEntries(merged[0]) : merged.flatMap(jobEntries);
  const packed = packEntries(entries, headBytes);
  const view = new DataView(packed.buffer);
  view.setUint32(0, headBytes);
  let at = PREFIX_BYTES;
  for (const [i, job] of merged.entries()) {
    const snapshot = snapshots[i] ?? NOTHING;
    writeHead(view, at, job, snapshot.length);
    packed.set(snapshot, at + HEAD_BYTES);
    at += HEAD_BYTES + snapshot.length;
  }
  return packed;
}

/** Unpacks the jobs; the data of their entries are views of `packed`. */
export function unpackJobs(packed: Uint8Array): PersistJob[] {
  const view = new DataView(packed.buffer, packed.byteOffset, packed.byteLength);
  const headBytes = view.getUint32(0);
  const entries = unpackEntries(packed.subarray(headBytes));
  const jobs: PersistJob[] = [];
  let from = 0;
  for (let at = PREFIX_BYTES; at < headBytes;) {
    const to = from + view.getUint32(at + 32);
    const end = at + HEAD_BYTES + view.getUint32(at + 36);
    const own = from === 0 && to === entries.length ? entries : entries.slice(from, to);
    const snapshot = snapshotOf(packed.subarray(at + HEAD_BYTES, end));
    jobs.push({ ...readHead(view, at), snapshot, entries: own });
    from = to;
    at = end;
  }
  return jobs;
}

function writeHead(view: DataView, at: number, job: PersistJob, snapshotBytes: number): void {
  const { seq, hardState, entries, fsync, isRepair } = job;
  const flags =
    (fsync ? FSYNC : 0) + (hardState === null ? 0 : HARD_STATE) + (isRepair ? REPAIR : 0);
  view.setFloat64(at, seq);
  view.setFloat64(at + 8, hardState?.term ?? 0);
  view.setFloat64(at + 16, hardState?.votedFor ?? 0);
  view.setFloat64(at + 24, hardState?.commit ?? 0);
  view.setUint32(at + 32, entries.length);
  view.setUint32(at + 36, snapshotBytes);
  view.setUint8(at + 40, flags);
}

function readHead(view: DataView, at: number): Omit<PersistJob, "entries" | "snapshot"> {
  const flags = view.getUint8(at + 40);
  const hardState = {
    term: view.getFloat64(at + 8) as Term,
    votedFor: view.getFloat64(at + 16) as PeerId,
    commit: view.getFloat64(at + 24) as Index,
  };
  return {
    seq: view.getFloat64(at),
    hardState: (flags & HARD_STATE) === 0 ? null : hardState,
    fsync: (flags & FSYNC) !== 0,
    isRepair: (flags & REPAIR) !== 0,
  };
}

const NOTHING = new Uint8Array();

/** A received snapshot is rare: its record needs no format of its own. */
const encodeSnapshotMeta = (snapshot: SnapshotMeta | null): Uint8Array =>
  snapshot === null ? NOTHING : new TextEncoder().encode(JSON.stringify(snapshot));

const snapshotOf = (text: Uint8Array): SnapshotMeta | null =>
  text.length === 0 ? null : (JSON.parse(new TextDecoder().decode(text)) as SnapshotMeta);

const jobEntries = (job: PersistJob | undefined): PersistJob["entries"] => job?.entries ?? [];

type OpenJob = { -readonly [Key in keyof PersistJob]: PersistJob[Key] } & { entries: Entry[] };

/** Merges append-only jobs, since they share a transaction anyway. */
function mergeJobs(jobs: readonly PersistJob[]): readonly PersistJob[] {
  if (jobs.length === 1) return jobs;
  const merged: OpenJob[] = [];
  for (const job of jobs) {
    const previous = merged.at(-1);
    if (previous === undefined || !continuesJob(previous, job)) {
      merged.push({ ...job, entries: [...job.entries] });
      continue;
    }
    for (const entry of job.entries) previous.entries.push(entry);
    previous.seq = job.seq;
    previous.hardState = job.hardState ?? previous.hardState;
    previous.fsync ||= job.fsync;
    previous.isRepair ||= job.isRepair;
  }
  return merged;
}

function continuesJob(previous: PersistJob, job: PersistJob): boolean {
  const first = job.entries[0];
  const last = previous.entries.at(-1);
  if (job.snapshot !== null) return false;
  return first === undefined || (last !== undefined && first.index === last.index + 1);
}
