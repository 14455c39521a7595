import type { Subject } from "../../../engine/model/notifications/notification-subject.ts";
import type { Expected } from "./conditions.ts";
import { timeText } from "./scenario.ts";
import type { Violation } from "./violation.ts";

/** What has happened between two moments at which the cluster was idle. */
export type Interval = {
  readonly messages: readonly Subject[];
  /** The times whose step has failed its last attempt, and those that were lost in an outage. */
  readonly failed: readonly number[];
  readonly missed: readonly number[];
  /** Whether every step of some time has ended well. */
  readonly hasSuccess: boolean;
  /** Whether a deadline has passed. */
  readonly hasDeadline: boolean;
  /** Before nl had done anything, and afterwards. */
  readonly before: Expected;
  readonly after: Expected;
};

/** Compares the received messages with what is wrong. */
export class MessageCheck {
  /** The alerts whose last message was a beginning. */
  readonly active = new Set<string>();
  readonly #named = new Set<string>();
  readonly #hasFailingAlert: boolean;

  constructor(hasFailingAlert: boolean) {
    this.#hasFailingAlert = hasFailingAlert;
  }

  *check(interval: Interval): Generator<Violation> {
    const reported = new Set(this.active);
    for (const message of interval.messages) {
      if (message.kind !== "alert") continue;
      const alert = `${message.alert.schedule} ${message.alert.kind}`;
      const begins = message.alert.state === "firing";
      yield* this.#checkChange(interval, { alert, begins, detail: message.alert.detail });
      if (begins) reported.add(alert);
      else if (interval.after.get(alert) === "must") reported.delete(alert);
    }
    yield* this.#checkFailures(interval);
    for (const alert of new Set(this.#required(interval)).difference(reported))
      yield { promise: "messages", what: `no ${alert}`, detail: "" };
    for (const alert of this.active.difference(interval.after))
      yield { promise: "recovery", what: `${alert} remains`, detail: "" };
  }

  /** The alert `failing` replaces the messages about jobs. */
  *#checkFailures({ messages, failed }: Interval): Generator<Violation> {
    const others = messages.filter(({ kind }) => kind !== "alert");
    const named = new Set(others.map(({ job }) => job?.scheduled?.at ?? 0));
    const expected = new Set(this.#hasFailingAlert ? [] : failed);
    for (const at of named.difference(expected))
      yield { promise: "quiet", what: "a message has no cause", detail: timeText(at) };
    for (const at of expected.difference(named))
      yield { promise: "messages", what: "a failure has no message", detail: timeText(at) };
  }

  /** `stuck` is sent again for a run that it has not named. */
  #isOutOfTurn(alert: string, begins: boolean, detail: string): boolean {
    if (!begins) return !this.active.has(alert);
    const named = `${alert} ${detail.match(/the run of \S+/)}`;
    const isNews = alert.endsWith(" stuck") && !this.#named.has(named);
    this.#named.add(named);
    return this.active.has(alert) && !isNews;
  }

  *#checkChange(
    interval: Interval,
    { alert, begins, detail }: { alert: string; begins: boolean; detail: string },
  ): Generator<Violation> {
    const { before, after, failed } = interval;
    if (this.#isOutOfTurn(alert, begins, detail))
      yield { promise: "messages", what: `${alert} ${begins ? "begins" : "ends"} twice`, detail };
    const hasCause =
      [before, after].some((one) => (one.get(alert) ?? "continues") !== "continues") ||
      this.#required(interval).includes(alert) ||
      (alert === "report stuck" && failed.length > 0);
    if (begins && !hasCause) yield { promise: "quiet", what: `${alert} has no cause`, detail };
    // A success ends `failing`. If the next run fails at once, `#required` expects it again.
    const hasEnded = alert === "load failing" && interval.hasSuccess;
    if (!begins && after.get(alert) === "must" && !hasEnded)
      yield { promise: "messages", what: `${alert} ends too early`, detail };
    if (begins) this.active.add(alert);
    else this.active.delete(alert);
  }

  #required({ failed, missed, hasDeadline, before, after }: Interval): readonly string[] {
    return [
      ...[...after].flatMap(([alert, verdict]) => (verdict === "must" ? alert : [])),
      ...(failed.length > 0 && this.#hasFailingAlert ? ["load failing"] : []),
      ...(missed.length > 0 ? ["load missed"] : []),
      ...(hasDeadline && before.get("load done_by") === "must" ? ["load done_by"] : []),
    ];
  }
}
