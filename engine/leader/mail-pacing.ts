import { MAIL_WINDOW_MILLIS, type MailNote, SENT_MAIL } from "../state/notifications/sent-mail.ts";
import type { Leadership } from "./leadership.ts";
import { type Batch, hasSameOptions, type Pending } from "./notification-batch.ts";

/** The notifications of one message. `alreadyReported` makes it the summary of a storm. */
export type Delivery = { readonly batch: Batch; readonly alreadyReported?: readonly string[] };

/** Within the window, a receiver gets at most this many emails and one summary. */
const MAILS_MAX = 20;
/** A summary waits until the storm pauses for this long, or until it has waited the maximum. */
const QUIET_MILLIS = 5_000;
const SUMMARY_WAIT_MILLIS_MAX = 60_000;
const NOTIFICATIONS_PER_MAIL = 1_000;
/** With this many rejected topics, the server probably rejects all: the others wait too. */
const HELD_TOPICS_MAX = 20;

/** The emails that a receiver got within the window. */
type Window = { readonly titles: string[]; hasSummary: boolean };

/**
 * Chooses the next email for a receiver: one topic at a time, and a summary once a storm exceeds the
 * limit. A new leader continues the count from the state.
 */
export class MailPacing {
  readonly #leadership: Leadership;
  /** Requests another call of `next` soon. */
  readonly #wake: () => void;
  readonly #windows = new Map<string, Window>();
  /** The last backoff of each notification whose email the server rejected. */
  readonly #backoffs = new WeakMap<Pending, number>();
  readonly #held = new WeakSet<Pending>();

  constructor(leadership: Leadership, wake: () => void) {
    this.#leadership = leadership;
    this.#wake = wake;
    const { replica } = leadership.options;
    const sent = [...replica.view.records(SENT_MAIL).values()].sort((a, b) => a.at - b.at);
    for (const mail of sent) {
      const leftMillis = MAIL_WINDOW_MILLIS - Math.max(0, replica.time() - mail.at);
      if (leftMillis > 0) this.#count(mail, leftMillis);
    }
  }

  /** Null if all of the receiver's notifications must wait. */
  next(all: Batch): Delivery | null {
    const held = new Set(all.filter((one) => this.#held.has(one)).map(({ topic }) => topic.key));
    const [first, ...others] = all.filter(({ topic }) => !held.has(topic.key));
    if (first === undefined || held.size >= HELD_TOPICS_MAX) return null;
    const ready: Batch = [first, ...others];
    const window = this.#windows.get(first.receiver);
    if (window === undefined || window.titles.length < MAILS_MAX) {
      return { batch: this.#oneTopic(ready) };
    }
    if (window.hasSummary) return null;
    if (this.#hasSettled(ready))
      return { batch: ready, alreadyReported: [...new Set(window.titles)] };
    this.#wake();
    return null;
  }

  /** Returns what the next leader needs to count the email too. */
  onDelivered({ batch: [{ receiver, topic }], alreadyReported }: Delivery): MailNote {
    const mail = { receiver, title: alreadyReported ? "" : topic.title };
    this.#count(mail, MAIL_WINDOW_MILLIS);
    return mail;
  }

  #count({ receiver, title }: MailNote, forMillis: number): void {
    const window = this.#windows.get(receiver) ?? { titles: [], hasSummary: false };
    this.#windows.set(receiver, window);
    if (title === "") window.hasSummary = true;
    else window.titles.push(title);
    this.#leadership.after(forMillis, () => {
      if (title === "") window.hasSummary = false;
      else window.titles.shift();
      if (window.titles.length === 0 && !window.hasSummary) this.#windows.delete(receiver);
      this.#wake();
    });
  }

  /** Delays the topics of a rejected email, and returns for how long. */
  hold(batch: Batch, nextBackoff: (lastMillis: number) => number): number {
    const millis = nextBackoff(this.#backoffOf(batch[0]));
    for (const one of batch) {
      this.#backoffs.set(one, millis);
      this.#held.add(one);
    }
    this.#leadership.after(millis, () => {
      for (const one of batch) this.#held.delete(one);
      this.#wake();
    });
    return millis;
  }

  /** The oldest of the topics that were rejected least often. */
  #oneTopic(ready: Batch): Batch {
    const oldest = new Map(ready.toReversed().map((one) => [one.topic.key, one]));
    const first = ready
      .filter((one) => oldest.get(one.topic.key) === one)
      .reduce((best, one) => (this.#backoffOf(one) < this.#backoffOf(best) ? one : best));
    const joining = ready.filter(
      (one) =>
        one !== first &&
        one.topic.key === first.topic.key &&
        hasSameOptions(one.content, first.content),
    );
    return [first, ...joining.slice(0, NOTIFICATIONS_PER_MAIL - 1)];
  }

  #backoffOf(pending: Pending): number {
    return this.#backoffs.get(pending) ?? 0;
  }

  #hasSettled(ready: Batch): boolean {
    const now = this.#leadership.options.replica.time();
    return (
      now - ready[0].endedAt >= SUMMARY_WAIT_MILLIS_MAX ||
      ready.every(({ endedAt }) => now - endedAt >= QUIET_MILLIS)
    );
  }
}
