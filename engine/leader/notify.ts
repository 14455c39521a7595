import type { UnixMillis } from "../model/ids.ts";
import type { Notify } from "../model/job-spec.ts";
import type { Message } from "../platform/notifier.ts";
import { mayStillUse, ownerRights } from "../state/access/owner-rights.ts";
import type { ClusterView, Job } from "../state/cluster-state.ts";
import type { Fact } from "../state/fact.ts";
import { specOf } from "../state/jobs/spec-of.ts";
import { endedJob } from "../state/notifications/ended-job.ts";
import { NOTIFICATION, type Notification } from "../state/notifications/notification.ts";
import { SECRET } from "../state/secrets/secret.ts";
import type { Leadership } from "./leadership.ts";

/** Jobs that finish within this time share one notification. */
const GATHER_MILLIS = 2_000;
const JOBS_MAX = 100;
const RETRY_MILLIS_MIN = 10_000;
const RETRY_MILLIS_MAX = 600_000;
/** A notification is no longer useful after a day. */
const GIVE_UP_MILLIS = 24 * 3_600_000;

/** Notifications that share a message: the same receiver, the same user and the same secret. */
type Group = {
  readonly key: string;
  readonly to: string;
  readonly secret: Message["secret"];
  readonly notifications: Notification[];
};

/**
 * Sends notifications about finished jobs. A notification stays in the state until it is
 * delivered, so one delivered just before a leader died is sent again. Receivers can deduplicate
 * by job ID.
 */
export class NotifyDuty {
  readonly #leadership: Leadership;
  /** Receivers whose last delivery failed, and the backoff after the next try. */
  readonly #pauses = new Map<string, number>();
  readonly #resting = new Set<string>();
  readonly #underWay = new Set<string>();
  /** Caches each notification's receiver: thousands may be pending, and decoding specs is slow. */
  readonly #wanted = new WeakMap<Notification, Notify>();
  #isGathering = false;

  constructor(leadership: Leadership) {
    this.#leadership = leadership;
    this.#gather();
  }

  onFacts(facts: readonly Fact[]): void {
    const isNews = (fact: Fact) =>
      fact.kind === "record-changed" &&
      fact.recordKind === NOTIFICATION.name &&
      !this.#isDropped(fact.id);
    if (facts.some(isNews)) this.#gather();
  }

  #isDropped(id: string): boolean {
    return !this.#leadership.options.replica.view.records(NOTIFICATION).has(id);
  }

  #gather(): void {
    if (this.#isGathering) return;
    this.#isGathering = true;
    this.#leadership.after(GATHER_MILLIS, () => {
      this.#isGathering = false;
      for (const group of this.#groups()) this.#tell(group);
    });
  }

  #groups(): readonly Group[] {
    const { view } = this.#leadership.options.replica;
    const groups = new Map<string, Group>();
    const gone: string[] = [];
    for (const notification of view.records(NOTIFICATION).values()) {
      const job = jobOf(view, notification);
      const wanted = job && this.#wantedOf(job, notification);
      if (job === undefined || wanted === undefined) {
        gone.push(notification.id);
        continue;
      }
      const secret = secretOf(view, job, wanted);
      const key = [wanted.to, job.principal, secret?.name].join(" ");
      if (this.#resting.has(key) || this.#underWay.has(notification.id)) continue;
      const { to } = wanted;
      const group = groups.get(key) ?? { key, to, secret, notifications: [] };
      groups.set(key, group);
      if (group.notifications.length < JOBS_MAX) group.notifications.push(notification);
    }
    if (gone.length > 0) this.#drop(gone);
    return [...groups.values()];
  }

  #wantedOf(job: Job, notification: Notification): Notify | undefined {
    const wanted = this.#wanted.get(notification) ?? wantedOf(job, notification);
    if (wanted !== undefined) this.#wanted.set(notification, wanted);
    return wanted;
  }

  #tell({ key, to, secret, notifications }: Group): void {
    const { notifier, replica } = this.#leadership.options;
    const { view } = replica;
    const ids = notifications.map(({ id }) => id);
    const jobs = notifications.flatMap(({ jobId }) => view.jobs.get(jobId) ?? []).map(endedJob);
    for (const id of ids) this.#underWay.add(id);
    notifier.send({ to, secret, cluster: view.clusterName, jobs }, (problem) => {
      if (this.#leadership.isOver) return;
      if (problem === null) {
        this.#pauses.delete(key);
        this.#drop(ids);
        // More may be pending than fit into one message.
        this.#gather();
      } else {
        for (const id of ids) this.#underWay.delete(id);
        this.#rest(key, notifications, problem);
      }
    });
  }

  #rest(key: string, notifications: readonly Notification[], problem: string): void {
    const { logger, replica } = this.#leadership.options;
    const before = (replica.time() - GIVE_UP_MILLIS) as UnixMillis;
    const late = notifications.filter(({ endedAt }) => endedAt < before).map(({ id }) => id);
    if (late.length > 0) this.#drop(late);
    const millis = this.#pauses.get(key) ?? RETRY_MILLIS_MIN;
    this.#pauses.set(key, Math.min(millis * 2, RETRY_MILLIS_MAX));
    // The URL may contain a token, so it is not logged.
    logger.log("warn", "cannot deliver a notification about finished jobs", {
      jobs: notifications.length,
      problem,
      givenUp: late.length,
      againInMillis: millis,
    });
    this.#resting.add(key);
    this.#leadership.after(millis, () => {
      this.#resting.delete(key);
      this.#gather();
    });
  }

  #drop(ids: readonly string[]): void {
    this.#leadership.propose({ kind: "drop-notices", ids }, (proposed) => {
      for (const id of ids) this.#underWay.delete(id);
      // The notification is then sent again, because delivery is at least once.
      if (!proposed.ok && !this.#leadership.isOver) this.#gather();
    });
  }
}

/** A notification is a request that a server makes for the owner, who must still be allowed to. */
function jobOf(view: ClusterView, { jobId }: Notification): Job | undefined {
  const job = view.jobs.get(jobId);
  return job !== undefined && ownerRights(view, job.principal).maySubmit ? job : undefined;
}

const wantedOf = (job: Job, { id }: Notification): Notify | undefined =>
  specOf(job.spec).notify[Number(id.slice(id.indexOf("/") + 1))];

/** Null, so unsigned: there is none, it was removed, or the owner of the job may no longer use it. */
function secretOf(view: ClusterView, job: Job, { secret }: Notify): Message["secret"] {
  const known = secret === "" ? undefined : view.records(SECRET).get(secret);
  return known === undefined || !mayStillUse(view, known, job)
    ? null
    : { name: known.id, sealed: known.sealed, sealedBy: known.sealedBy };
}
