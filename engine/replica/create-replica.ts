import { assert } from "../lib/assert.ts";
import { err, ok, type Result } from "../lib/result.ts";
import { type Index, NOBODY, type PeerId, type Term, type UnixMillis } from "../model/ids.ts";
import type { Done } from "../platform/completion.ts";
import type { StorageError } from "../platform/log-store.ts";
import type { ConfOp, Entry, TransferOutcome } from "../raft/types.ts";
import type { ClusterView } from "../state/cluster-state.ts";
import { loadNode } from "./boot.ts";
import { successorsOf } from "./elections/transfers.ts";
import type { LatencyView } from "./latencies.ts";
import { Listeners } from "./listeners.ts";
import { Loop } from "./loop.ts";
import type { Proposal } from "./proposals.ts";
import type { ReadFailure } from "./reads.ts";
import type {
  MembershipFailure,
  Replica,
  ReplicaListener,
  ReplicaOptions,
  ReplicaStatus,
} from "./replica.ts";
import type { HeldSnapshot, HoldFailure } from "./snapshots/snapshot-holds.ts";

/** How long a stopping leader waits for its successor. */
const HAND_OVER_MILLIS_MAX = 1_000;
const ENTRIES_BYTES_MAX = 1024 * 1024;

export function createReplica(options: ReplicaOptions): Replica {
  return new RunningReplica(options);
}

/** The public interface of the loop, usable before, while and after the loop runs. */
class RunningReplica implements Replica {
  readonly #options: ReplicaOptions;
  readonly #listeners = new Listeners();
  #loop: Loop | null = null;
  #isStopping = false;
  #closing: (() => void)[] | null = null;

  constructor(options: ReplicaOptions) {
    this.#options = options;
  }

  get view(): ClusterView {
    return this.#running().machine.state;
  }

  start(done: (result: Result<void, StorageError>) => void): void {
    assert(this.#loop === null, "a replica starts once");
    loadNode(this.#options.clusterId, this.#options.platform, (loaded) => {
      if (!loaded.ok) {
        done(loaded);
        return;
      }
      this.#loop = new Loop(this.#options, loaded.value, this.#listeners);
      if (!this.#isStopping) this.#loop.start();
      done(ok(undefined));
    });
  }

  stop(options: { readonly handOver: boolean }, done: () => void): void {
    const successor = options.handOver ? (this.successors()[0] ?? NOBODY) : NOBODY;
    const wasStopping = this.#isStopping;
    this.#isStopping = true;
    if (wasStopping || successor === NOBODY) {
      this.#close(done);
      return;
    }
    let isAnswered = false;
    const close = (): void => {
      if (isAnswered) return;
      isAnswered = true;
      this.#close(done);
    };
    this.#options.platform.timers.after(HAND_OVER_MILLIS_MAX, close);
    this.transferLeader(successor, close);
  }

  propose(proposal: Omit<Proposal, "done">, done: Proposal["done"]): void {
    const loop = this.#loop;
    if (loop === null || loop.isHalted) {
      this.#answerSoon(() => done(err({ kind: "stopped" })));
      return;
    }
    const { principal, by, body } = proposal;
    const checked: Proposal["done"] = (result) => {
      if (result.ok) assertApplied(loop, result.value.index);
      done(result);
    };
    if (loop.proposals.add({ principal, by, body, done: checked })) loop.wake();
    else loop.answerSoon(() => done(err({ kind: "overloaded" })));
  }

  time(): UnixMillis {
    const { time, machine, role } = this.#running();
    const { appliedAt } = machine.state;
    return role.role === "leader" ? time.at(appliedAt) : time.estimate(appliedAt);
  }

  clockTime(): UnixMillis {
    return this.#running().time.agreed();
  }

  timeAheadMillis(): number {
    const { time, machine } = this.#running();
    return time.aheadMillis(machine.state.appliedAt);
  }

  hasCapacity(): boolean {
    return this.#loop?.proposals.hasCapacity() ?? false;
  }

  whenCapacity(callback: () => void): void {
    const loop = this.#running();
    loop.proposals.whenCapacity(callback);
    loop.wake();
  }

  readBarrier(done: Done<Index, ReadFailure>, options = { canWait: false }): void {
    const loop = this.#loop;
    if (loop === null || loop.isHalted || loop.stopped !== "") {
      this.#answerSoon(() => done(err("stopped")));
      return;
    }
    const expiresAtMillis = loop.nowMillis() + this.#options.commitWaitMillis;
    const { canWait } = options;
    const checked: Done<Index, ReadFailure> = (result) => {
      if (result.ok) assertApplied(loop, result.value);
      done(result);
    };
    if (!loop.reads.add({ expiresAtMillis, canWait, done: checked })) {
      loop.answerSoon(() => done(err("timed-out")));
    } else if (!canWait) loop.wake();
  }

  transferLeader(to: PeerId, done: Done<Term, TransferOutcome | "not-leader">): void {
    const loop = this.#loop;
    if (loop === null || loop.isHalted || loop.role.role !== "leader") {
      this.#answerSoon(() => done(err("not-leader")));
      return;
    }
    const expiresAtMillis = loop.nowMillis() + this.#options.commitWaitMillis;
    loop.transfers.add({ to, expiresAtMillis, done });
    loop.requestTransfer(to);
  }

  successors(): readonly PeerId[] {
    const loop = this.#loop;
    if (loop === null || loop.isHalted || loop.role.role !== "leader") return [];
    return successorsOf(loop.raft.status());
  }

  changeMembership(changes: readonly ConfOp[], done: Done<Index, MembershipFailure>): void {
    const loop = this.#loop;
    if (loop === null || loop.isHalted || loop.stopped !== "") {
      this.#answerSoon(() => done(err({ kind: "stopped" })));
      return;
    }
    const expiresAtMillis = loop.nowMillis() + this.#options.commitWaitMillis;
    if (loop.membership.add({ changes, expiresAtMillis, done })) loop.wake();
    else loop.answerSoon(() => done(err({ kind: "overloaded" })));
  }

  listen(listener: ReplicaListener): () => void {
    return this.#listeners.add(listener);
  }

  status(): ReplicaStatus {
    const loop = this.#running();
    const raft = loop.raft.status();
    const { role, leader } = loop.role;
    const isCurrent = leader !== NOBODY && loop.machine.appliedTerm === raft.term;
    const ready = isCurrent && loop.stopped === "" && !loop.isHalted;
    const clocks =
      role === "leader" ? loop.time.agreement() : { strayClocks: [], areClocksSplit: false };
    return { raft, role, leader, ready, stopped: loop.stopped, ...clocks };
  }

  latencies(): LatencyView {
    const loop = this.#running();
    return loop.latencies.view(loop.nowMillis());
  }

  entries(lo: Index, hi: Index, done: Done<readonly Entry[] | "compacted", StorageError>): void {
    this.#options.platform.logStore.entries(lo, hi, ENTRIES_BYTES_MAX, done);
  }

  holdSnapshot(atLeast: Index, done: Done<HeldSnapshot, HoldFailure>): void {
    const loop = this.#loop;
    if (loop === null || loop.isHalted || loop.stopped !== "") {
      this.#answerSoon(() => done(err({ kind: "stopped" })));
      return;
    }
    loop.snapshots.hold(atLeast, done);
  }

  /** The store is closed only once; every caller of `stop` is notified afterwards. */
  #close(done: () => void): void {
    if (this.#closing !== null) {
      this.#closing.push(done);
      return;
    }
    const waiting = [done];
    this.#closing = waiting;
    this.#loop?.halt();
    this.#options.platform.logStore.close((closed) => {
      if (!closed.ok) {
        const { kind, detail } = closed.error;
        this.#options.platform.logger.log("error", "the log store did not close", { kind, detail });
      }
      this.#closing = [];
      for (const notify of waiting) notify();
    });
  }

  #answerSoon(answer: () => void): void {
    this.#options.platform.timers.soon(answer);
  }

  #running(): Loop {
    assert(this.#loop !== null, "the replica has started");
    return this.#loop;
  }
}

/** Otherwise a write could be lost after its acknowledgement, or a read could be stale. */
function assertApplied(loop: Loop, index: Index): void {
  assert(index <= loop.machine.appliedIndex, "a call succeeds only after its index is applied");
}
