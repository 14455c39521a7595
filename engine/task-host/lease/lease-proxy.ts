import type { AttemptId, NodeId } from "../../model/ids.ts";
import { INSTANCE_IS_COPY } from "../../model/node/instance.ts";
import type { HostLink, HostOrders } from "../../platform/host-link.ts";
import type { LinkedNode } from "../../platform/leader-link.ts";
import type { Declined, Lease, TaskStatus, TaskStop } from "../../platform/task-host.ts";

/** Heartbeats per lease period. */
const BEATS = 6;
/** The fraction of the lease granted to a connected but silent agent, which may only be slow. */
const TIMEOUT = 2 / 3;
/** The fraction of the heartbeat interval to wait after a failed renewal. */
const FAILED = 1 / 5;
/** Finished tasks reported per heartbeat, newest first. The rest follow in later ones. */
const ENDS_REPORTED_MAX = 200;

export type LeaseProxyOptions = {
  readonly nodeId: NodeId;
  readonly link: HostLink;
  readonly tasks: {
    list(): readonly TaskStatus[];
    stop(stop: TaskStop): unknown;
    decline(declined: Declined): unknown;
    renew(lease: Lease): void;
  };
  /** The lease of the previous host. */
  readonly lease: Lease | null;
  /** Whether an agent is connected. It may be frozen. */
  readonly hasAgent: () => boolean;
  readonly bootMillis: () => number;
  readonly after: (millis: number, callback: () => void) => () => void;
};

/**
 * Acts for the agent while it is down: renews the lease through any server by the same rule as a
 * heartbeat, reports task statuses, and carries out the leader's instructions. It never starts a
 * task.
 */
export class LeaseProxy {
  readonly #options: LeaseProxyOptions;
  readonly #settled = new Set<AttemptId>();
  #lease: Lease | null;
  #renewedAtMillis: number;
  #cancel: () => void = () => undefined;
  #isStopped = false;

  constructor(options: LeaseProxyOptions) {
    this.#options = options;
    this.#lease = options.lease;
    this.#renewedAtMillis = options.bootMillis();
    if (this.#lease !== null) this.#scheduleIn(1);
  }

  /** The servers that the agent last reported. */
  get servers(): readonly LinkedNode[] {
    return this.#lease?.servers ?? [];
  }

  /** The agent has renewed the lease. */
  onLease(lease: Lease): void {
    const isFirst = this.#lease === null;
    this.#lease = lease;
    this.#renewedAtMillis = this.#options.bootMillis();
    if (isFirst) this.#scheduleIn(1);
  }

  stop(): void {
    this.#isStopped = true;
    this.#cancel();
  }

  #scheduleIn(beats: number): void {
    if (this.#isStopped) return;
    this.#cancel = this.#options.after(this.#beatMillis() * beats, () => this.#check());
  }

  #check(): void {
    const lease = this.#lease;
    const isWanted = lease !== null && lease.servers.length > 0 && this.#isAgentDown(lease);
    if (isWanted) this.#beat(lease);
    else this.#scheduleIn(1);
  }

  #isAgentDown({ termAfterMillis }: Lease): boolean {
    const silentMillis = this.#options.bootMillis() - this.#renewedAtMillis;
    if (!this.#options.hasAgent()) return silentMillis >= this.#beatMillis();
    return silentMillis >= termAfterMillis * TIMEOUT;
  }

  #beat(lease: Lease): void {
    const { nodeId, link, bootMillis } = this.#options;
    // The lease counts from the send time, however long the call takes.
    const sentAtBootMillis = Math.floor(bootMillis());
    link.holdTasks({ nodeId, tasks: this.#reportedTasks(), agent: null }, (answer) => {
      if (this.#isStopped) return;
      const isGranted = answer.ok && answer.value.granted;
      if (isGranted) this.#applyOrders(answer.value, { ...lease, sentAtBootMillis });
      else if (!answer.ok && answer.error.code === INSTANCE_IS_COPY) this.#stopAll(lease);
      this.#scheduleIn(isGranted ? 1 : FAILED);
    });
  }

  /** The cluster will end a copy's attempts, also those that outlive the lease (ADR-0146). */
  #stopAll({ termAfterMillis, killAfterMillis }: Lease): void {
    const { tasks } = this.#options;
    const graceMillis = killAfterMillis - termAfterMillis;
    for (const { attemptId, phase } of tasks.list())
      if (phase !== "exited") tasks.stop({ attemptId, reason: "lease", graceMillis });
  }

  #applyOrders({ stops, declines, settled, exemption }: HostOrders, lease: Lease): void {
    const { tasks } = this.#options;
    tasks.renew({ ...lease, exemption });
    for (const stop of stops) tasks.stop(stop);
    for (const declined of declines) tasks.decline(declined);
    for (const attemptId of settled) this.#settled.add(attemptId);
  }

  #reportedTasks(): readonly TaskStatus[] {
    const all = this.#options.tasks.list();
    const unsettled = all
      .filter(({ phase, attemptId }) => phase === "exited" && !this.#settled.has(attemptId))
      .sort((left, right) => (right.finishedAt ?? 0) - (left.finishedAt ?? 0));
    return [
      ...all.filter(({ phase }) => phase !== "exited"),
      ...unsettled.slice(0, ENDS_REPORTED_MAX),
    ];
  }

  #beatMillis(): number {
    return (this.#lease?.termAfterMillis ?? 0) / BEATS;
  }
}
