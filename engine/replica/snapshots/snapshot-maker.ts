import type { Index, PeerId } from "../../model/ids.ts";
import type { StorageError } from "../../platform/log-store.ts";
import type { SnapshotWriter } from "../../platform/snapshot-store.ts";
import type { SnapshotCreated, SnapshotMeta } from "../../raft/types.ts";
import type { SnapshotWalk } from "../../state/snapshot/state-walk.ts";
import type { Booted } from "../boot.ts";
import type { ReplicaOptions, SnapshotPolicy } from "../replica.ts";
import type { AppliedBatch, StateMachine } from "../state-machine.ts";
import { LogCut } from "./log-cut.ts";

/** How long one slice of the scan blocks the loop, and the pause after it. */
const SLICE_MILLIS = 1;
const PAUSE_MILLIS = 2;
/** Records between clock checks: about 0.1 ms. */
const RECORDS_PER_CHECK = 128;
/** Defaults for when no snapshot threshold is configured. */
const USUAL = { entries: 100_000, logBytes: 64 * 1024 * 1024 };
/** As `changeCount` counts them. A short job causes about 12, and replaying 100,000 takes about 1 s. */
const REPLAYED_CHANGES = { least: 100_000, perJob: 2 };
/** Limit on bytes not yet written; beyond it the scan waits for the disk. */
const PENDING_BYTES_MAX = 1024 * 1024;

/** Its multiples are evenly spread for any number of members. */
const GOLDEN_RATIO = (1 + Math.sqrt(5)) / 2;

/**
 * Scales the default thresholds by up to two, differently for each member. All members apply the
 * same log and would otherwise write snapshots simultaneously, slowing every quorum.
 */
export const thresholdFactorOf = (peerId: PeerId): number => 1 + ((peerId * GOLDEN_RATIO) % 1);

/** Entries and bytes of log that were applied since the last snapshot. */
type AppliedLog = { readonly entries: number; readonly bytes: number };

/**
 * A configured threshold is used as is. The defaults also wait until the new log is as large as the
 * last snapshot, so a large state is not rewritten for a few entries and a snapshot costs no more
 * than the log that it replaces.
 */
export function isSnapshotDue(
  applied: AppliedLog,
  lastBytes: number,
  configured: Pick<SnapshotPolicy, "entries" | "logBytes">,
  factor = 1,
): boolean {
  if (applied.entries === 0) return false;
  const isReached = (count: number, limit: number | null, usual: number): boolean =>
    limit === null
      ? count >= usual * factor && applied.bytes >= lastBytes * factor
      : count >= limit;
  return (
    isReached(applied.entries, configured.entries, USUAL.entries) ||
    isReached(applied.bytes, configured.logBytes, USUAL.logBytes)
  );
}

/**
 * Bounds the time of a restart, during which a cluster with one or two voters renews no lease. The
 * size of the log does not, because a few bytes of it can change thousands of records.
 *
 * Invariant: replaying the log takes less time than loading the jobs, or about a second. The limit of
 * jobs therefore bounds a restart, whatever came before it. Snapshots cost a constant time per change.
 *
 * For example, with 180,000 jobs a snapshot is due after 360,000 changes, or 30,000 short jobs.
 */
export const isReplayTooLong = (changes: number, jobCount: number): boolean =>
  changes >= Math.max(REPLAYED_CHANGES.least, REPLAYED_CHANGES.perJob * jobCount);

type Making = {
  readonly walk: SnapshotWalk;
  readonly writer: SnapshotWriter;
  /** Length and hash are known at the end. */
  readonly meta: SnapshotMeta;
  /** Where the log may be truncated once it records this snapshot. */
  readonly cut: Pick<SnapshotCreated, "keepFrom" | "serveFrom">;
  readonly begunAtMillis: number;
  pendingBytes: number;
  /** A slice is scheduled, or the writer is finishing. */
  isBusy: boolean;
  /** The snapshot was submitted to the log, which from now on decides whether it is kept. */
  isRecording: boolean;
  longestMillis: number;
};

export type SnapshotMakerParts = {
  readonly options: ReplicaOptions;
  readonly machine: StateMachine;
  readonly booted: Booted;
};

export type SnapshotMakerHooks = {
  /** Runs `work` on the replica's own turn. */
  readonly enqueue: (work: () => void) => void;
  /** The snapshot is durable and recorded in the log, which may now be truncated. */
  readonly onMade: (made: SnapshotCreated) => void;
  /** No file was produced; nothing else is lost. */
  readonly onFailed: (error: StorageError) => void;
  /** The log may or may not have recorded it, so its file stays. Fatal, like any failed write. */
  readonly onLogFailed: (error: StorageError) => void;
};

/**
 * Makes a snapshot of the state each time enough entries or bytes of log have been applied, in
 * slices between the turns of the loop. One at a time.
 */
export class SnapshotMaker {
  readonly #options: ReplicaOptions;
  readonly #machine: StateMachine;
  readonly #hooks: SnapshotMakerHooks;
  #making: Making | null = null;
  /** Applied since the last snapshot was begun, or installed. */
  #entryCount = 0;
  #byteCount = 0;
  #changeCount = 0;
  /** Until a snapshot follows the rise to `OLDEST_LEVEL`, every start needs the frozen machine. */
  #hasRisen = false;
  /** The last index of the log when the node started. */
  readonly #replayEnd: Index;
  readonly #cut: LogCut;

  constructor({ options, machine, booted }: SnapshotMakerParts, hooks: SnapshotMakerHooks) {
    this.#replayEnd = booted.boot.lastIndex;
    this.#options = options;
    this.#machine = machine;
    this.#hooks = hooks;
    this.#cut = new LogCut(options.snapshots.keepEntries);
  }

  /** ID of the snapshot being created, or null. */
  get id(): string | null {
    return this.#making?.meta.id ?? null;
  }

  noteApplied(batch: AppliedBatch): void {
    this.#entryCount += batch.applied.length;
    this.#byteCount += batch.bytes;
    this.#changeCount += batch.changes;
    this.#cut.note(this.#machine.appliedIndex, batch.bytes);
    if (!batch.isRaised) return;
    this.giveWay();
    this.#hasRisen = true;
  }

  /**
   * Starts a snapshot if one is due or requested; `lastBytes` is the size of the previous one. Call
   * it only between entries.
   */
  consider(isRequested: boolean, lastBytes: number): void {
    if (this.#making !== null) return;
    const applied = { entries: this.#entryCount, bytes: this.#byteCount };
    const { snapshots, peerId } = this.#options;
    const isDue = isSnapshotDue(applied, lastBytes, snapshots, thresholdFactorOf(peerId));
    if (isRequested || isDue || this.#hasRisen || this.#isReplayTooLong()) this.#begin();
  }

  /**
   * Abandons the snapshot in progress, because the state is being replaced or the node is stopping.
   */
  abandon(): void {
    this.#hasRisen = false;
    this.#entryCount = 0;
    this.#byteCount = 0;
    this.#changeCount = 0;
    const making = this.#making;
    if (making === null) return;
    this.#making = null;
    making.walk.stop();
    making.writer.abandon();
  }

  /**
   * The log is about to be replaced, so a snapshot of the old log must not be recorded afterwards.
   */
  giveWay(): void {
    if (this.#making?.isRecording === false) this.abandon();
  }

  /** A configured threshold replaces this rule. During a replay, snapshots would only delay it. */
  #isReplayTooLong(): boolean {
    const { entries, logBytes } = this.#options.snapshots;
    const { state, appliedIndex, conf } = this.#machine;
    if (entries !== null || logBytes !== null || appliedIndex < this.#replayEnd) return false;
    const stopsCluster = conf.voters.length <= 2;
    return stopsCluster && isReplayTooLong(this.#changeCount, state.jobs.size);
  }

  #begin(): void {
    const { peerId, platform } = this.#options;
    const { appliedIndex: index, lastTerm: term, conf } = this.#machine;
    // An ID always identifies the same content: only snapshots recorded in the log are sent or read
    // again, and a node's log records at most one snapshot of its own per index.
    const id = `${index}-${term}-${peerId}`;
    this.#hasRisen = false;
    this.#entryCount = 0;
    this.#byteCount = 0;
    this.#changeCount = 0;
    this.#making = {
      walk: this.#machine.walk(),
      writer: platform.snapshots.create(id),
      meta: { index, term, conf, id, bytes: 0, sha256: "" },
      cut: this.#cut.before(index),
      begunAtMillis: platform.clock.monotonicMillis(),
      pendingBytes: 0,
      isBusy: false,
      isRecording: false,
      longestMillis: 0,
    };
    this.#goOn(this.#making);
  }

  /** Schedules the next slice once the disk has caught up. */
  #goOn(making: Making): void {
    if (making.isBusy || making.pendingBytes > PENDING_BYTES_MAX) return;
    making.isBusy = true;
    this.#options.platform.timers.after(PAUSE_MILLIS, () => {
      this.#hooks.enqueue(() => this.#slice(making));
    });
  }

  #slice(making: Making): void {
    if (making !== this.#making) return;
    making.isBusy = false;
    const { clock } = this.#options.platform;
    const begun = clock.monotonicMillis();
    let left = this.#options.snapshots.recordsPerSlice;
    let isWhole = false;
    while (left > 0 && making.pendingBytes <= PENDING_BYTES_MAX && !isWhole) {
      const records = Math.min(left, RECORDS_PER_CHECK);
      isWhole = !this.#write(making, records);
      left -= records;
      if (clock.monotonicMillis() - begun >= SLICE_MILLIS) break;
    }
    making.longestMillis = Math.max(making.longestMillis, clock.monotonicMillis() - begun);
    if (isWhole) this.#finish(making);
    else this.#goOn(making);
  }

  /** Returns false when the scan is complete. */
  #write(making: Making, records: number): boolean {
    const chunk = making.walk.next(records);
    if (chunk === null) return false;
    if (chunk.length === 0) return true;
    making.pendingBytes += chunk.length;
    making.writer.append(chunk, (written) => {
      this.#whileMaking(making, () => {
        making.pendingBytes -= chunk.length;
        making.walk.giveBack(chunk);
        if (written.ok) this.#goOn(making);
        else this.#fail(making, written.error);
      });
    });
    return true;
  }

  #finish(making: Making): void {
    making.isBusy = true;
    making.writer.finish((finished) => {
      this.#whileMaking(making, () => {
        if (finished.ok) this.#record(making, { ...making.meta, ...finished.value });
        else this.#fail(making, finished.error);
      });
    });
  }

  #record(making: Making, snapshot: SnapshotMeta): void {
    making.isRecording = true;
    this.#options.platform.logStore.recordSnapshot(snapshot, (recorded) => {
      this.#whileMaking(making, () => {
        this.#making = null;
        if (!recorded.ok) {
          this.#hooks.onLogFailed(recorded.error);
          return;
        }
        this.#logSaved(making, snapshot);
        this.#hooks.onMade({ snapshot, ...making.cut });
      });
    });
  }

  #fail(making: Making, error: StorageError): void {
    this.abandon();
    if (error.kind === "full") {
      this.#log("warn", "not enough disk space for a snapshot", {
        id: making.meta.id,
        why: error.detail,
      });
    }
    this.#hooks.onFailed(error);
  }

  /** Runs on the replica's turn, unless the snapshot has been abandoned by then. */
  #whileMaking(making: Making, work: () => void): void {
    this.#hooks.enqueue(() => {
      if (making === this.#making) work();
    });
  }

  #logSaved(making: Making, { id, index, bytes }: SnapshotMeta): void {
    const { clock } = this.#options.platform;
    const tookMillis = Math.round(clock.monotonicMillis() - making.begunAtMillis);
    const longestSliceMillis = Math.round(making.longestMillis * 10) / 10;
    this.#log("info", "created a snapshot", { id, index, bytes, tookMillis, longestSliceMillis });
  }

  #log(level: "info" | "warn", message: string, fields: Record<string, string | number>): void {
    this.#options.platform.logger.log(level, message, fields);
  }
}
