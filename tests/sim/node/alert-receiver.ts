import type { ScheduleAlert } from "../../../engine/model/notifications/notification-subject.ts";
import { type Notifier, temporaryError } from "../../../engine/platform/notifier.ts";
import type { Timers } from "../../../engine/platform/timers.ts";
import { SCHEDULE_HEALTH } from "../../../engine/schedules/state/alerts/schedule-health.ts";
import type { ClusterView } from "../../../engine/state/cluster-state.ts";
import type { Fact } from "../../../engine/state/fact.ts";
import { NOTIFICATION } from "../../../engine/state/notifications/notification.ts";
import { must } from "../checker.ts";
import type { SimRandom } from "../world/sim-random.ts";
import type { VirtualTime } from "../world/virtual-time.ts";

const NAME = "alerts are sent and then stop";
/** Only early deliveries fail, so that their retries fit into the run. */
const FAILING_UNTIL_MILLIS = 5_000;
/** Each leader may repeat a message whose delivery the previous one could not record. */
const REPEATS_MAX = 6;

/**
 * The webhook of the simulated schedule. Every alert that the state ever showed must arrive at
 * least once as firing and, since the schedule is removed in the end, at least once as resolved.
 */
export class AlertReceiver {
  readonly messages: ScheduleAlert[] = [];
  readonly #time: VirtualTime;
  readonly #random: SimRandom;
  readonly #expected = new Set<string>();
  readonly #received = new Map<string, number>();

  constructor(time: VirtualTime, random: SimRandom) {
    this.#time = time;
    this.#random = random;
  }

  /** `timers` stop with the sender's process, so a crash loses the request or its response. */
  notifier(timers: Timers): Notifier {
    const later = (callback: () => void) => timers.after(this.#random.between(1, 200), callback);
    return {
      send: ({ alerts }, done) => {
        const fails = this.#time.now < FAILING_UNTIL_MILLIS && this.#random.chance(0.2);
        later(() => {
          if (!fails) for (const alert of alerts) this.#receive(alert);
          later(() => done(fails ? temporaryError("the webhook returned status 503") : null));
        });
      },
    };
  }

  onFacts(facts: readonly Fact[], view: ClusterView): void {
    for (const fact of facts) {
      if (fact.kind !== "record-changed" || fact.recordKind !== SCHEDULE_HEALTH.name) continue;
      for (const alert of view.records(SCHEDULE_HEALTH).get(fact.id)?.alerts ?? []) {
        this.#expect(alert);
      }
    }
  }

  /** Empty when everything has arrived and nothing is left to send. */
  unmetCondition(view: ClusterView): string {
    const missing = [...this.#expected].find((key) => !this.#received.has(key));
    if (missing !== undefined) return `alert ${missing} has not arrived`;
    const [pending] = view.records(NOTIFICATION).keys();
    return pending === undefined ? "" : `notification ${pending} is still pending`;
  }

  #expect({ kind, since }: Pick<ScheduleAlert, "kind" | "since">): void {
    this.#expected.add(`${kind} ${since} firing`).add(`${kind} ${since} resolved`);
  }

  #receive(alert: ScheduleAlert): void {
    this.#expect(alert);
    this.messages.push(alert);
    const key = `${alert.kind} ${alert.since} ${alert.state}`;
    const count = (this.#received.get(key) ?? 0) + 1;
    this.#received.set(key, count);
    must(count <= REPEATS_MAX, NAME, () => `${key} has arrived ${count} times`);
  }
}
