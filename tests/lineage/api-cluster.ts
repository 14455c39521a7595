import type { Caller } from "../../engine/api/pipeline/caller.ts";
import type { ApiContext } from "../../engine/api/pipeline/context.ts";
import { KeyedQueue } from "../../engine/api/pipeline/keyed-queue.ts";
import { assert } from "../../engine/lib/assert.ts";
import { ok } from "../../engine/lib/result.ts";
import { FEATURE_LEVEL } from "../../engine/model/feature-level.ts";
import { NO_NOTIFICATIONS } from "../../engine/model/notifications/notification-settings.ts";
import type { Change } from "../../engine/state/apply.ts";
import type { Command, CommandBody } from "../../engine/state/command.ts";
import { decodeState } from "../../engine/state/snapshot/state-loader.ts";
import { encodeState } from "../../engine/state/snapshot/state-walk.ts";
import { TestCluster } from "../../engine/state/testing/test-cluster.ts";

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
  #cluster: TestCluster;

  constructor(featureLevel = FEATURE_LEVEL) {
    this.#cluster = new TestCluster({ nodes: 1, featureLevel });
    const own = this;
    const replica = {
      get view() {
        return own.state;
      },
      time: () => this.now,
      readBarrier: (done: (result: unknown) => void) => done(ok(this.state.appliedIndex)),
      propose: ({ body }: Command, done: (result: unknown) => void) =>
        done(ok({ outcomes: this.apply(body).outcomes, index: this.state.appliedIndex })),
    };
    // Only what the handlers of reruns use.
    this.context = {
      replica,
      platform: { clock: { monotonicMillis: () => 0 }, timers: { soon: queueMicrotask } },
      digests: { confirm: () => {}, contacts: () => new Map() },
      leadership: { version: 0, leads: true },
      turns: new KeyedQueue(),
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
  apply(body: CommandBody): Change {
    this.wait(1);
    return this.#cluster.change(body);
  }

  wait(millis: number): void {
    this.#cluster.wait(millis);
  }

  /** Continues from a snapshot of the state. */
  reload(): void {
    const { state, now } = this.#cluster;
    const loaded = decodeState(encodeState(state));
    assert(loaded.ok && loaded.value.stateHash() === state.stateHash(), "a snapshot loads whole");
    this.#cluster = new TestCluster({ state: loaded.value });
    this.#cluster.now = now;
  }
}
