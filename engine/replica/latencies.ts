import { type LatencySummary, LatencyWindow } from "../lib/time/latency-window.ts";
import type { PeerId } from "../model/ids.ts";
import type { Message } from "../raft/types.ts";

export type LatencyView = {
  /** From handing a job that must be synced to the log store until it is durable. */
  readonly logWrite: LatencySummary;
  /** From a proposal's entry into the log until it is applied, on the leader. */
  readonly commit: LatencySummary;
  /** Time spent applying entries in one turn, without checking the inbox. */
  readonly apply: LatencySummary;
  /** How late a tick fires, which is how long the loop's thread was busy or suspended. */
  readonly loopLag: LatencySummary;
  /** From a heartbeat to its reply, on the leader. */
  readonly heartbeats: ReadonlyMap<PeerId, LatencySummary>;
};

type RoundTrips = {
  readonly window: LatencyWindow;
  /** Heartbeats without a reply. */
  unanswered: number;
  /** Send time of the heartbeat whose reply is expected next; null when none is being measured. */
  measuredFrom: number | null;
  sentAt: number;
  answeredAt: number;
};

/** After this gap a heartbeat starts a new measurement, assuming that the reply was lost. */
const PAUSE_MILLIS = 50;

/** A node's own latency measurements, in constant memory. Callers pass in the time. */
export class Latencies {
  readonly logWrite = new LatencyWindow();
  readonly commit = new LatencyWindow();
  readonly apply = new LatencyWindow();
  readonly loopLag = new LatencyWindow();
  readonly #peers = new Map<PeerId, RoundTrips>();

  onSent(messages: readonly Message[], nowMillis: number): void {
    for (const message of messages) {
      if (message.kind === "heartbeat") this.#onHeartbeat(message.to, nowMillis);
    }
  }

  #onHeartbeat(to: PeerId, nowMillis: number): void {
    const trips = this.#tripsOf(to, nowMillis);
    const isQuiet = trips.answeredAt >= trips.sentAt && nowMillis - trips.sentAt >= PAUSE_MILLIS;
    if (isQuiet) trips.unanswered = 0;
    // Replies do not identify their heartbeat, so only a single outstanding one can be measured.
    if (trips.unanswered === 0) trips.measuredFrom = nowMillis;
    trips.unanswered += 1;
    trips.sentAt = nowMillis;
  }

  onReceived(message: Message, nowMillis: number): void {
    if (message.kind !== "heartbeat-reply") return;
    const trips = this.#peers.get(message.from);
    if (trips === undefined || trips.unanswered === 0) return;
    trips.unanswered -= 1;
    trips.answeredAt = nowMillis;
    if (trips.measuredFrom === null) return;
    trips.window.record(nowMillis - trips.measuredFrom, nowMillis);
    trips.measuredFrom = null;
  }

  /** The peer's link closed or opened, so earlier heartbeats will get no reply. */
  onLink(peer: PeerId): void {
    const trips = this.#peers.get(peer);
    if (trips === undefined) return;
    trips.unanswered = 0;
    trips.measuredFrom = null;
  }

  view(nowMillis: number): LatencyView {
    return {
      logWrite: this.logWrite.summary(nowMillis),
      commit: this.commit.summary(nowMillis),
      apply: this.apply.summary(nowMillis),
      loopLag: this.loopLag.summary(nowMillis),
      heartbeats: new Map(
        [...this.#peers].map(([peer, { window }]) => [peer, window.summary(nowMillis)]),
      ),
    };
  }

  #tripsOf(peer: PeerId, nowMillis: number): RoundTrips {
    return this.#peers.getOrInsertComputed(peer, () => ({
      window: new LatencyWindow(),
      unanswered: 0,
      measuredFrom: null,
      sentAt: nowMillis,
      answeredAt: nowMillis,
    }));
  }
}
