import type { Caller } from "../../engine/api/pipeline/caller.ts";
import type { ApiContext } from "../../engine/api/pipeline/context.ts";
import { KeyedQueue } from "../../engine/api/pipeline/keyed-queue.ts";
import { MemoryAdmission } from "../../engine/api/pipeline/memory-admission.ts";
import { readerTurns } from "../../engine/api/pipeline/reader-turns.ts";
import { assert } from "../../engine/lib/assert.ts";
import { ok } from "../../engine/lib/result.ts";
import { FEATURE_LEVEL } from "../../engine/model/feature-level.ts";
import type { NodeId } from "../../engine/model/ids.ts";
import { NO_NOTIFICATIONS } from "../../engine/model/notifications/notification-settings.ts";
import type { Change } from "../../engine/state/apply.ts";
import type { Command, CommandBody } from "../../engine/state/command.ts";
import type { Fact } from "../../engine/state/fact.ts";
import { restoreState } from "../../engine/state/snapshot/restore-state.ts";
import { decodeState } from "../../engine/state/snapshot/state-loader.ts";
import { encodeState } from "../../engine/state/snapshot/state-walk.ts";
import { addPersonalWorker } from "../../engine/state/testing/personal-worker.ts";
import { nodeInfo, TestCluster } from "../../engine/state/testing/test-cluster.ts";
import { recordedState } from "./recorded/recorded-states.ts";

export const ALICE: Caller = {
  principal: { kind: "user", name: "alice", role: "admin" },
  credential: null,
  deadlineMillis: Number.POSITIVE_INFINITY,
  signal: new AbortController().signal,
  forwarded: false,
};

/** The API's handlers on a bare state machine, which applies each proposal at once. */
export class ApiCluster {
  readonly context: ApiContext;
  onFacts: (facts: readonly Fact[], body: CommandBody) => void = () => {};
  #cluster: TestCluster;

  constructor(featureLevel = FEATURE_LEVEL) {
    this.#cluster = new TestCluster({ nodes: 1, featureLevel });
    const own = this;
    const replica = {
      get view() {
        return own.state;
      },
      time: () => this.now,
      clockTime: () => this.now,
      timeAheadMillis: () => 0,
      status: () => ({ areClocksSplit: false }),
      readBarrier: (done: (result: unknown) => void) => done(ok(this.state.appliedIndex)),
      propose: ({ body, principal }: Command, done: (result: unknown) => void) =>
        done(
          ok({ outcomes: this.apply(body, principal).outcomes, index: this.state.appliedIndex }),
        ),
    };
    // Only what the handlers of reruns and schedules use.
    this.context = {
      replica,
      platform: {
        clock: { monotonicMillis: () => 0, now: () => this.now },
        timers: { soon: queueMicrotask, after: (_: number, go: () => void) => queueMicrotask(go) },
      },
      digests: { confirm: () => {}, contacts: () => new Map() },
      leadership: { version: 0, leads: true },
      turns: new KeyedQueue(),
      readers: readerTurns(2 ** 33),
      memory: new MemoryAdmission(),
      stopping: new AbortController().signal,
      diskShortage: () => null,
      notifications: () => NO_NOTIFICATIONS,
    } as unknown as ApiContext;
  }

  get state(): TestCluster["state"] {
    return this.#cluster.state;
  }

  get now(): TestCluster["now"] {
    return this.#cluster.now;
  }

  /** Each entry takes a millisecond, so that times order the entries. */
  apply(body: CommandBody, principal = "user/alice"): Change {
    this.wait(1);
    const change = this.#cluster.change(body, { principal });
    this.#cluster.entries.length = 0;
    this.onFacts(change.facts, body);
    return change;
  }

  /** Alice's, on the machine of `AT_DESK`. */
  addPersonalWorker(): NodeId {
    return addPersonalWorker(this.#cluster, "user/alice").nodeId;
  }

  wait(millis: number): void {
    this.#cluster.wait(millis);
  }

  /** Continues from a snapshot of the state. */
  reload(): void {
    const { state } = this;
    const loaded = decodeState(encodeState(state));
    assert(loaded.ok && loaded.value.stateHash() === state.stateHash(), "a snapshot loads whole");
    this.#continueFrom(loaded.value);
  }

  /** Continues as a new cluster from a backup, at the newest feature level. By default, of the present state. */
  restore(backup?: ReturnType<typeof encodeState>): void {
    const saved = backup === undefined ? ok(this.state) : decodeState(backup);
    assert(saved.ok, "a backup loads");
    const featureLevel = FEATURE_LEVEL;
    const node = nodeInfo(1, { featureLevel });
    const names = { clusterId: `c${this.now}`, clusterName: "test" };
    this.#continueFrom(
      restoreState(saved.value, { ...names, at: this.now, members: [node], featureLevel }),
    );
    this.apply({ kind: "register-node", node });
  }

  upgrade(): void {
    this.#cluster.upgrade();
  }

  /** Continues from a recorded state of an older level, after the upgrade. */
  upgradeFrom(name: string): void {
    this.#continueFrom(recordedState(name));
    this.wait(this.state.appliedAt - this.now);
    this.upgrade();
  }

  #continueFrom(state: TestCluster["state"]): void {
    const { now } = this;
    this.#cluster = new TestCluster({ state });
    this.#cluster.now = now;
  }
}
