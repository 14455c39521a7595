import { type LeaderDutiesOptions, Leadership } from "../../engine/leader/leadership.ts";
import { NotifyDuty } from "../../engine/leader/notify.ts";
import { FEATURE_LEVEL } from "../../engine/model/feature-level.ts";
import type { Term, UnixMillis } from "../../engine/model/ids.ts";
import { type Mail, mailOf } from "../../engine/notifications/mail-text.ts";
import type { DeliveryError, Message } from "../../engine/platform/notifier.ts";
import { FakeWorld } from "../../engine/replica/testing/fake-world.ts";
import { LEADER_SCHEDULE_CALLS } from "../../engine/schedules/leader-plugin.ts";
import type { CommandBody } from "../../engine/state/command.ts";
import { NOTIFICATION } from "../../engine/state/notifications/notification.ts";
import { START, TestCluster } from "../../engine/state/testing/test-cluster.ts";

export type Delivered = Mail & {
  readonly to: string;
  readonly at: number;
  /** Its leader was replaced before it had recorded the email, so the next one sends it again. */
  isRepeated: boolean;
};

const SESSION_MILLIS = 100;

/** A state, the leader's duty that delivers its notifications, and a mail server. */
export class MailWorld {
  readonly cluster = new TestCluster({ nodes: 1, featureLevel: FEATURE_LEVEL });
  readonly inbox: Delivered[] = [];
  /** The emails that the mail server did not accept. */
  readonly rejected: Delivered[] = [];
  /** The mail server's decision. */
  reject: (mail: Delivered) => DeliveryError | null = () => null;
  readonly #time = new FakeWorld();
  #leader = this.#lead(1);

  get now(): UnixMillis {
    return (START + this.#time.clock.monotonicMillis()) as UnixMillis;
  }

  get pending(): number {
    return this.cluster.state.records(NOTIFICATION).size;
  }

  run(body: CommandBody): void {
    this.cluster.now = this.now;
    this.#leader.duty.onFacts(this.cluster.change(body).facts);
  }

  advance(millis: number): void {
    this.#time.advance(millis);
  }

  changeLeader(): void {
    const { leadership } = this.#leader;
    leadership.end();
    this.#leader = this.#lead(leadership.term + 1);
  }

  #lead(term: number): { readonly leadership: Leadership; readonly duty: NotifyDuty } {
    const { timers, clock } = this.#time;
    const propose = ({ body }: { readonly body: CommandBody }, done: () => void): void =>
      timers.soon(() => {
        this.run(body);
        done();
      });
    const send = (message: Message, done: (error: DeliveryError | null) => void): void => {
      const mail = { ...written(message), to: message.to, at: this.now, isRepeated: false };
      const error = this.reject(mail);
      (error === null ? this.inbox : this.rejected).push(mail);
      timers.after(SESSION_MILLIS, () => {
        mail.isRepeated = leadership.hasEnded;
        done(error);
      });
    };
    const replica = { view: this.cluster.state, time: () => this.now, propose };
    const options = { replica, timers, clock, notifier: { send }, logger: { log: () => {} } };
    // The duty uses no other option.
    const leadership = new Leadership(
      term as Term,
      options as unknown as LeaderDutiesOptions,
      LEADER_SCHEDULE_CALLS,
    );
    return { leadership, duty: new NotifyDuty(leadership) };
  }
}

const written = (message: Message): Mail =>
  mailOf({
    ...message,
    dashboard: "https://nl",
    excerptByJob: new Map(message.jobs.map(({ id }) => [id, `printed by ${id}`])),
    changesByJob: new Map(),
  });
