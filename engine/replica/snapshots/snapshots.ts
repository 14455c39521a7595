import type { Index, PeerId } from "../../model/ids.ts";
import type { Done } from "../../platform/completion.ts";
import type { StorageError } from "../../platform/log-store.ts";
import type { SnapshotMessage } from "../../platform/snapshot-link.ts";
import type { Effects, Raft, SnapshotCreated, SnapshotMeta } from "../../raft/types.ts";
import type { ClusterState } from "../../state/create-state.ts";
import type { ReplicaOptions } from "../replica.ts";
import type { AppliedBatch } from "../state-machine.ts";
import { StateLoad } from "./load-state.ts";
import { type HeldSnapshot, type HoldFailure, SnapshotHolds } from "./snapshot-holds.ts";
import { SnapshotMaker, type SnapshotMakerParts } from "./snapshot-maker.ts";

type Shipment = Effects["sendSnapshots"][number];

/** Delay before reporting a failed transfer to the core, which retries on the next heartbeat. */
const RETRY_MILLIS = 1_000;
/**
 * Pause between loading slices, in which the garbage collector runs. Without it the collector runs
 * inside the slices, and one in a hundred takes 4 ms instead of 1.
 */
const REST_MILLIS = 1;

export type SnapshotHooks = {
  /** Runs `work` on the replica's own turn, unless the replica has halted. */
  readonly enqueue: (work: () => void) => void;
  /** Delivers the state of an installed snapshot, to be swapped in atomically. */
  readonly onLoaded: (state: ClusterState, snapshot: SnapshotMeta) => void;
  /** This version cannot use the received snapshot; the argument explains why. */
  readonly onRejected: (sentence: string) => void;
  readonly onFailed: (error: StorageError) => void;
};

/**
 * Manages a node's snapshots: creates them when due, sends them when the core requests it, passes
 * received ones to the core, loads installed ones and deletes unused files. All work runs in slices
 * on the replica's turns.
 */
export class Snapshots {
  readonly #options: ReplicaOptions;
  readonly #raft: Raft;
  readonly #hooks: SnapshotHooks;
  readonly #maker: SnapshotMaker;
  readonly #holds: SnapshotHolds;
  /** The durable snapshot that the log starts from. */
  #current: SnapshotMeta | null;
  /** The snapshot has been requested and its file is being verified. */
  #isVerifying = false;
  /** Being written to the log, oldest first. */
  #installing: readonly string[] = [];
  /** Arrived, and not yet known to the core. */
  readonly #arriving = new Set<string>();
  /** Passed to the core in this turn; this turn's effects show whether it is installed. */
  #stepped: string[] = [];
  readonly #shipping = new Map<PeerId, Shipment>();
  #load: StateLoad | null = null;
  #isCleanupDue = false;

  constructor(
    parts: SnapshotMakerParts & {
      readonly raft: Raft;
      readonly hooks: SnapshotHooks;
    },
  ) {
    const { options, raft, hooks } = parts;
    this.#options = options;
    this.#raft = raft;
    this.#hooks = hooks;
    this.#current = parts.booted.snapshot;
    this.#holds = new SnapshotHolds(options.platform.snapshots, () => {
      this.#isCleanupDue = true;
    });
    this.#maker = new SnapshotMaker(parts, {
      enqueue: hooks.enqueue,
      onMade: (made) => this.#onMade(made),
      onFailed: (error) => this.#onNotMade(error),
      onLogFailed: (error) => {
        this.#holds.reject(error);
        hooks.onFailed(error);
      },
    });
  }

  start(): void {
    this.#options.platform.snapshotLink.start({
      onArrived: (message) => this.#onArrived(message),
      onDiskFailed: (error) => this.#hooks.enqueue(() => this.#hooks.onFailed(error)),
    });
  }

  stop(): void {
    this.#options.platform.snapshotLink.stop();
    this.#maker.abandon();
    this.#load?.cancel();
    this.#holds.reject({ kind: "stopped" });
  }

  /** Pins a snapshot that covers at least the given index, creating one if no intact one exists. */
  hold(atLeast: Index, done: Done<HeldSnapshot, HoldFailure>): void {
    this.#holds.request(atLeast, done);
    this.#hooks.enqueue(() => {
      const current = this.#current;
      if (current === null || current.index < atLeast || this.#isVerifying) return;
      this.#isVerifying = true;
      this.#options.platform.snapshots.verify(current, (verified) => {
        this.#hooks.enqueue(() => {
          this.#isVerifying = false;
          if (verified.ok && this.#current === current) this.#holds.offer(current);
        });
      });
    });
  }

  noteApplied(batch: AppliedBatch): void {
    this.#maker.noteApplied(batch);
  }

  /** At the end of a turn, once the core has nothing more to do. */
  onTurn(): void {
    for (const id of this.#stepped) this.#arriving.delete(id);
    this.#stepped = [];
    const isReplaced = this.#installing.length > 0 || this.#load !== null;
    const isRequested = this.#holds.isWaiting && !this.#isVerifying;
    if (!isReplaced) this.#maker.consider(isRequested, this.#current?.bytes ?? 0);
    if (this.#isCleanupDue) this.#cleanUp();
  }

  /**
   * Sends a snapshot to a peer and reports the result, unless a later transfer replaces it. The two
   * can share a session number if this node is re-elected. The first result would then be mistaken
   * for the second, which would restart, and so on indefinitely.
   */
  ship(shipment: Shipment): void {
    const { to, session, snapshot } = shipment;
    const { peerId: from, platform } = this.#options;
    const { term } = this.#raft.status();
    this.#shipping.set(to, shipment);
    platform.logger.log("info", "a peer needs a snapshot", { to, id: snapshot.id });
    const message: SnapshotMessage = { kind: "snapshot", from, to, term, session, snapshot };
    platform.snapshotLink.send(message, (delivered) => {
      this.#hooks.enqueue(() => {
        if (delivered) this.#endShipment(shipment, true);
        else this.#onNotDelivered(shipment);
      });
    });
  }

  /** A job that installs it has been handed to the log. */
  noteInstalling(snapshot: SnapshotMeta): void {
    this.#installing = [...this.#installing, snapshot.id];
    this.#maker.giveWay();
  }

  /** The snapshot is in the log: load it, and abandon creating or loading older ones. */
  restore(snapshot: SnapshotMeta): void {
    const { platform } = this.#options;
    const position = this.#installing.indexOf(snapshot.id);
    this.#installing = this.#installing.slice(position + 1);
    this.#current = snapshot;
    this.#holds.offer(snapshot);
    this.#maker.abandon();
    this.#load?.cancel();
    const begun = platform.clock.monotonicMillis();
    const rest = (goOn: () => void): void => void platform.timers.after(REST_MILLIS, goOn);
    this.#load = new StateLoad({ ...platform, rest }, snapshot, (loaded) => {
      this.#hooks.enqueue(() => {
        if (this.#current !== snapshot) return;
        this.#load = null;
        if (loaded.ok) {
          const tookMillis = Math.round(platform.clock.monotonicMillis() - begun);
          const { id, index, bytes } = snapshot;
          platform.logger.log("info", "installed a snapshot", { id, index, bytes, tookMillis });
          this.#hooks.onLoaded(loaded.value, snapshot);
          this.#isCleanupDue = true;
        } else if (loaded.error.kind === "unusable") {
          this.#hooks.onRejected(loaded.error.detail);
        } else {
          this.#hooks.onFailed(loaded.error);
        }
      });
    });
  }

  /**
   * The file may have been corrupted since it was last verified. If so, a new snapshot is created
   * from the state in memory and used for the next transfer.
   */
  #onNotDelivered(shipment: Shipment): void {
    const { snapshots, timers, logger } = this.#options.platform;
    const { id, index } = shipment.snapshot;
    const retry = (): void => {
      timers.after(RETRY_MILLIS, () => {
        this.#hooks.enqueue(() => this.#endShipment(shipment, false));
      });
    };
    snapshots.verify(shipment.snapshot, (verified) => {
      this.#hooks.enqueue(() => {
        if (verified.ok || this.#current?.id !== id) {
          retry();
          return;
        }
        logger.log("warn", "a snapshot file is damaged: creating a new snapshot", { id });
        this.#holds.request(index, (held) => {
          if (held.ok) held.value.release();
          retry();
        });
      });
    });
  }

  #endShipment(shipment: Shipment, ok: boolean): void {
    const { to, session } = shipment;
    this.#isCleanupDue = true;
    if (this.#shipping.get(to) !== shipment) return;
    this.#shipping.delete(to);
    this.#raft.input({ kind: "snapshot-sent", to, session, ok });
  }

  #onMade(made: SnapshotCreated): void {
    const { snapshot } = made;
    this.#current = snapshot;
    this.#holds.offer(snapshot);
    this.#raft.input({ kind: "snapshot-created", ...made });
    this.#isCleanupDue = true;
  }

  /**
   * Running out of space for a snapshot is harmless: the log is intact, and the next one may fit.
   */
  #onNotMade(error: StorageError): void {
    this.#holds.reject(error);
    if (error.kind !== "full") this.#hooks.onFailed(error);
  }

  /**
   * The file was complete and verified, but a deletion in progress may have removed it since. It is
   * pinned from now on, so one more check is conclusive.
   */
  #onArrived(message: SnapshotMessage): void {
    const { snapshots } = this.#options.platform;
    const { id } = message.snapshot;
    this.#arriving.add(id);
    snapshots.readChunk(message.snapshot, 0, 1, (read) => {
      this.#hooks.enqueue(() => {
        if (read.ok) this.#raft.step(message);
        this.#stepped.push(id);
      });
    });
  }

  #cleanUp(): void {
    this.#isCleanupDue = false;
    const shipping = [...this.#shipping.values()].map(({ snapshot }) => snapshot.id);
    const making = this.#maker.id === null ? [] : [this.#maker.id];
    this.#options.platform.snapshots.keepOnly([
      ...new Set([
        ...(this.#current === null ? [] : [this.#current.id]),
        ...this.#installing,
        ...this.#arriving,
        ...shipping,
        ...making,
        ...this.#holds.ids,
      ]),
    ]);
  }
}
