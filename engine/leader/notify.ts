import { LIMITS } from "../model/limits.ts";
import { publicReceiverName } from "../model/notifications/receiver.ts";
import { type DeliveryError, temporaryError } from "../platform/notifier.ts";
import { ownerRights } from "../state/access/owner-rights.ts";
import type { ClusterView } from "../state/cluster-state.ts";
import type { Fact } from "../state/fact.ts";
import { RUNNING_FLOW } from "../state/flows/flow.ts";
import { specOf } from "../state/jobs/spec-of.ts";
import { contentOfJob } from "../state/notifications/add-notifications.ts";
import { FAILING_RECEIVER, receiverId } from "../state/notifications/failing-receiver.ts";
import {
  NOTIFICATION,
  type Notification,
  type NotificationContent,
  storedContent,
} from "../state/notifications/notification.ts";
import { RECORD_DELIVERY, successfulDelivery } from "../state/notifications/record-delivery.ts";
import type { Leadership } from "./leadership.ts";
import { buildMessage, targetSecrets } from "./notification-message.ts";

/** Jobs that finish within this time share one message. */
const GATHER_MILLIS = 2_000;
/** A failed step waits this long for its flow to finish, so that one message reports the run. */
const FLOW_WAIT_MILLIS = 5 * 60_000;
const NOTIFICATIONS_PER_MESSAGE = 100;
const RETRY_MILLIS_MIN = 10_000;
const RETRY_MILLIS_MAX = 600_000;

type Pending = Pick<Notification, "id" | "endedAt"> & {
  readonly content: NotificationContent;
  readonly receiver: string;
};

/** The notifications that share a message, oldest first. */
type Batch = [Pending, ...Pending[]];

/**
 * Delivers notifications. One stays in the state until it is delivered, so one delivered just
 * before a leader died is sent again. Receivers can deduplicate by job ID.
 */
export class NotifyDuty {
  readonly #leadership: Leadership;
  /** Receivers whose last delivery failed, and the backoff after the next failure. */
  readonly #backoffs = new Map<string, number>();
  /** Receivers with a request in flight or in backoff. One request at a time keeps the order. */
  readonly #busy = new Set<string>();
  /** Thousands may be pending, and decoding their specs is slow. */
  readonly #decoded = new WeakMap<Notification, Pending>();
  #isGathering = false;

  constructor(leadership: Leadership) {
    this.#leadership = leadership;
    const { replica } = leadership.options;
    for (const { id, notBefore } of this.#view.records(FAILING_RECEIVER).values()) {
      if (notBefore > replica.time()) this.#pause(id, notBefore - replica.time());
    }
    this.#gather();
  }

  get #view(): ClusterView {
    return this.#leadership.options.replica.view;
  }

  onFacts(facts: readonly Fact[]): void {
    const isAdded = (fact: Fact) =>
      fact.kind === "record-changed" &&
      fact.recordKind === NOTIFICATION.name &&
      this.#view.records(NOTIFICATION).has(fact.id);
    if (facts.some(isAdded)) this.#gather();
  }

  #gather(): void {
    if (this.#isGathering) return;
    this.#isGathering = true;
    this.#leadership.after(GATHER_MILLIS, () => {
      this.#isGathering = false;
      for (const batch of this.#batches()) this.#send(batch);
    });
  }

  /** At most one for each receiver. */
  #batches(): Iterable<Batch> {
    const batches = new Map<string, Batch>();
    const overdueFlows = new Set<string>();
    const obsolete: string[] = [];
    for (const notification of this.#view.records(NOTIFICATION).values()) {
      const pending = this.#decode(notification);
      // A notification is a request that a server makes for the owner, who must still be allowed to.
      if (pending === null || !ownerRights(this.#view, pending.content.principal).maySubmit) {
        obsolete.push(notification.id);
      } else if (this.#waitsForFlow(pending, overdueFlows)) {
        this.#gather();
      } else if (!this.#busy.has(pending.receiver)) {
        addToBatch(this.#view, batches, pending);
      }
    }
    if (obsolete.length > 0) this.#drop(obsolete, () => {});
    return batches.values();
  }

  #decode(notification: Notification): Pending | null {
    const known = this.#decoded.get(notification);
    if (known !== undefined) return known;
    const content = storedContent(notification) ?? contentFromJob(this.#view, notification);
    if (content === null) return null;
    const { id, endedAt } = notification;
    const receiver = receiverId(content.principal, content.target);
    const pending = { id, endedAt, content, receiver };
    this.#decoded.set(notification, pending);
    return pending;
  }

  /** Call oldest first: the first failure that has waited long enough releases the later ones. */
  #waitsForFlow({ content, endedAt }: Pending, overdueFlows: Set<string>): boolean {
    const { subject, target } = content;
    const flow = subject.kind === "job" && target.when === "failure" ? subject.job.flow : null;
    if (flow === null || !this.#view.records(RUNNING_FLOW).has(flow.id)) return false;
    const waitedMillis = this.#leadership.options.replica.time() - endedAt;
    if (waitedMillis >= FLOW_WAIT_MILLIS) overdueFlows.add(flow.id);
    return !overdueFlows.has(flow.id);
  }

  #send(batch: Batch): void {
    const [first, ...others] = batch;
    this.#busy.add(first.receiver);
    const message = buildMessage(this.#view, [first.content, ...others.map((one) => one.content)]);
    if (!message.ok) {
      this.#onFailed(batch, temporaryError(message.error));
      return;
    }
    this.#leadership.options.notifier.send(message.value, (error) => {
      if (this.#leadership.hasEnded) return;
      if (error === null) this.#onDelivered(batch);
      else this.#onFailed(batch, error);
    });
  }

  #onDelivered(batch: Batch): void {
    const [{ receiver }] = batch;
    this.#backoffs.delete(receiver);
    this.#leadership.options.onDelivery?.("delivered", batch.length);
    const failing = this.#view.records(FAILING_RECEIVER).get(receiver);
    if (failing !== undefined) this.#leadership.propose(successfulDelivery(failing), () => {});
    const ids = batch.map(({ id }) => id);
    this.#drop(ids, () => this.#busy.delete(receiver));
  }

  #onFailed(batch: Batch, error: DeliveryError): void {
    const { logger, replica, onDelivery } = this.#leadership.options;
    const [{ receiver, content }] = batch;
    const { problem, isPermanent } = error;
    const isLate = ({ endedAt }: Pending) => replica.time() - endedAt > LIMITS.notificationMillis;
    const ids = batch.filter((one) => isPermanent || isLate(one)).map(({ id }) => id);
    const retryAfterMillis = Math.min(error.retryAfterMillis, LIMITS.notificationMillis);
    const backoffMillis = isPermanent ? 0 : (this.#backoffs.get(receiver) ?? RETRY_MILLIS_MIN);
    const pauseMillis = Math.max(backoffMillis, retryAfterMillis);
    if (ids.length === batch.length) this.#backoffs.delete(receiver);
    else this.#backoffs.set(receiver, Math.min(backoffMillis * 2, RETRY_MILLIS_MAX));

    const { principal: owner, target } = content;
    const host = publicReceiverName(target.to);
    const failure = { owner, host, problem, dropped: ids.length };
    logger.log("warn", "cannot deliver a notification", { ...failure, againInMillis: pauseMillis });
    onDelivery?.("failed", batch.length - ids.length);
    onDelivery?.("dropped", ids.length);
    if (this.#view.featureLevel >= RECORD_DELIVERY.level) {
      const body = { kind: "record-delivery", receiver, retryAfterMillis, ...failure } as const;
      this.#leadership.propose(body, () => {});
    }
    if (ids.length === 0) this.#pause(receiver, pauseMillis);
    else this.#drop(ids, () => this.#pause(receiver, pauseMillis));
  }

  #pause(receiver: string, millis: number): void {
    this.#busy.add(receiver);
    this.#leadership.after(millis, () => {
      this.#busy.delete(receiver);
      this.#gather();
    });
  }

  /** If the proposal fails, the notifications are sent again: delivery is at least once. */
  #drop(ids: readonly string[], done: () => void): void {
    this.#leadership.propose({ kind: "drop-notices", ids }, () => {
      if (this.#leadership.hasEnded) return;
      done();
      this.#gather();
    });
  }
}

/** For a notification from below `PIPELINES_LEVEL`, which is lost if its job is removed. */
function contentFromJob(view: ClusterView, { id, jobId }: Notification) {
  const job = view.jobs.get(jobId);
  const target = job && specOf(job.spec).notify[Number(id.slice(id.indexOf("/") + 1))];
  return job === undefined || target === undefined ? null : contentOfJob(view, job, target);
}

/** A notification that does not fit its receiver's batch is left for the next message. */
function addToBatch(view: ClusterView, batches: Map<string, Batch>, pending: Pending): void {
  const batch = batches.get(pending.receiver);
  if (batch === undefined) batches.set(pending.receiver, [pending]);
  else if (mayJoin(view, batch, pending)) batch.push(pending);
}

function mayJoin(view: ClusterView, batch: Batch, { content }: Pending): boolean {
  const first = batch[0].content;
  return (
    batch.length < NOTIFICATIONS_PER_MESSAGE &&
    first.subject.kind === content.subject.kind &&
    first.target.format === content.target.format &&
    first.target.stderr === content.target.stderr &&
    first.target.output === content.target.output &&
    // Access to a secret also depends on when the job was submitted.
    targetSecrets(view, first).ok === targetSecrets(view, content).ok
  );
}
