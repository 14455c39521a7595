import type { Socket } from "node:net";
import type { Timers } from "../../platform/timers.ts";

export type PingTimes = {
  /** The pause between a reply and the next ping. */
  readonly intervalMillis: number;
  /** How long the peer may be silent after a ping, on a link without delay. */
  readonly timeoutMillis: number;
};

type Connection = { readonly receivedBytes: () => number; readonly close: () => void };
type Pinger = { ping(onReply: (error: Error | null) => void): unknown };

/** As the timeout of the pings of grpc-js, which ignores all bytes but the reply. */
export const NEVER_MILLIS = 2 ** 31 - 1;

const TICKS_PER_INTERVAL = 2;
const SILENT_CHECKS_MAX = 8;
/** As in TCP, the timeout follows the delay that the link has shown, up to a limit. */
const DELAY_FACTOR = 4;
const STRETCHED_MILLIS_MAX = 15_000;
/** The share of the delay that is remembered at each reply. */
const DELAY_DECAY = 0.8;
const BACKLOG_MILLIS = 1_000;
/** While a reply queues behind data, further pings show the sender that this end is alive. */
const EXTRA_PING_MILLIS = 8_000;
/** The runtime allows ten, and grpc-js may need one. */
const PINGS_MAX = 8;

/**
 * Closes a connection whose peer falls silent during a call. Any byte counts as a sign of life,
 * because on a slow link the reply to a ping queues behind the data. Silence is counted in ticks,
 * so that a stall of this process is not blamed on the peer.
 */
export class SilenceWatch {
  readonly #times: PingTimes;
  readonly #connection: Connection;
  /** When each unanswered ping was sent, oldest first. */
  readonly #pings: number[] = [];
  #calls = 0;
  #timer: Timer | null = null;
  #seenBytes = 0;
  #silentMillis = 0;
  #sincePingMillis = 0;
  #delayMillis = 0;

  constructor(times: PingTimes, connection: Connection) {
    this.#times = times;
    this.#connection = connection;
  }

  get isBacklogged(): boolean {
    return this.#delayMillis >= BACKLOG_MILLIS;
  }

  /** Records how long a peer that was alive took to respond. */
  noteDelay(millis: number): void {
    const boundedMillis = Math.min(millis, STRETCHED_MILLIS_MAX / DELAY_FACTOR);
    this.#delayMillis = Math.max(this.#delayMillis, boundedMillis);
  }

  /** Returns the function to call when the call has ended. */
  onCall(session: Pinger): () => void {
    const tickMillis = this.#times.intervalMillis / TICKS_PER_INTERVAL;
    this.#calls += 1;
    this.#timer ??= setInterval(() => this.#tick(session, tickMillis), tickMillis).unref();
    return () => {
      this.#calls -= 1;
    };
  }

  #tick(session: Pinger, millis: number): void {
    const bytes = this.#connection.receivedBytes();
    const [sentAt] = this.#pings;
    const isHeard = bytes !== this.#seenBytes;
    this.#seenBytes = bytes;
    this.#silentMillis = isHeard || sentAt === undefined ? 0 : this.#silentMillis + millis;
    if (isHeard && sentAt !== undefined) this.noteDelay(performance.now() - sentAt);
    const timeoutMillis = Math.max(this.#times.timeoutMillis, DELAY_FACTOR * this.#delayMillis);
    const isDead = this.#silentMillis >= timeoutMillis;
    if (isDead) this.#connection.close();
    if (isDead || (this.#calls === 0 && sentAt === undefined)) this.#stop();
    else this.#pingIfDue(session, millis);
  }

  #pingIfDue(session: Pinger, millis: number): void {
    this.#sincePingMillis += millis;
    const dueMillis = this.#pings.length === 0 ? this.#times.intervalMillis : EXTRA_PING_MILLIS;
    if (this.#sincePingMillis < dueMillis || this.#pings.length === PINGS_MAX) return;
    this.#sincePingMillis = 0;
    this.#pings.push(performance.now());
    try {
      session.ping(() => this.#onReply());
    } catch {
      // The session has ended, and its calls with it.
      this.#stop();
    }
  }

  #onReply(): void {
    const now = performance.now();
    this.#delayMillis *= DELAY_DECAY;
    this.noteDelay(now - (this.#pings.shift() ?? now));
    // The reply itself must not count as a sign of life after the next ping.
    this.#seenBytes = this.#connection.receivedBytes();
    this.#silentMillis = 0;
  }

  #stop(): void {
    clearInterval(this.#timer ?? undefined);
    this.#timer = null;
  }
}

/** For a connection that grpc-js pings: closes it after `millis` without any byte, or a bit later. */
export function closeWhenSilent(socket: Socket, timers: Timers, millis: number): void {
  let [seenBytes, silentChecks] = [0, 0];
  const check = (): void => {
    silentChecks = socket.bytesRead === seenBytes ? silentChecks + 1 : 0;
    seenBytes = socket.bytesRead;
    if (silentChecks === SILENT_CHECKS_MAX) socket.destroy();
    else cancel = timers.after(millis / SILENT_CHECKS_MAX, check);
  };
  let cancel = timers.after(millis / SILENT_CHECKS_MAX, check);
  socket.once("close", () => cancel());
}
