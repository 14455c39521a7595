import type { Result } from "../lib/result.ts";
import type { NlError } from "../model/error-code.ts";
import type { HeartbeatAnswer } from "../platform/control-link.ts";
import type { LinkedNode } from "../platform/leader-link.ts";
import type { ExecutorOptions } from "./executor.ts";
import { HostLease } from "./host-lease.ts";
import type { Lease } from "./lease.ts";
import { RepeatedCall } from "./repeated-call.ts";
import type { TaskTable } from "./task-table.ts";

/** Limit on attempt IDs per heartbeat, which keeps it below 256 KiB. */
const ATTEMPT_IDS_MAX = 4_000;

/** Renewals per lease period that are forwarded to a task host without tasks. */
const IDLE_RENEWALS = 3;

/**
 * Sends heartbeats to the leader. A response renews the lease from the time the heartbeat was
 * *sent*, because the leader received it later than that, whatever the delay.
 */
export class HeartbeatSender {
  readonly #options: ExecutorOptions;
  readonly #lease: Lease;
  readonly #hostLease: HostLease;
  readonly #tasks: TaskTable;
  readonly #onGranted: () => void;
  readonly #call: RepeatedCall;
  /** Send times of the latest acknowledged heartbeat, and of the latest forwarded to the host. */
  #renewedAtMillis = Number.NEGATIVE_INFINITY;
  #hostRenewedAtMillis = Number.NEGATIVE_INFINITY;

  /** `onGranted` wakes the executor loop when it may act. */
  constructor(options: ExecutorOptions, tasks: TaskTable, lease: Lease, onGranted: () => void) {
    this.#options = options;
    this.#lease = lease;
    this.#hostLease = new HostLease(options);
    this.#tasks = tasks;
    this.#onGranted = onGranted;
    this.#call = new RepeatedCall({
      ...options,
      periodMillis: options.settings.heartbeatMillis,
      failedMillis: options.settings.failedCallMillis,
      call: () => this.#send(),
    });
  }

  /** Sends a heartbeat immediately, and then periodically. */
  beatNow(): void {
    this.#call.now();
  }

  /** Called when entries were applied, which means that there may be a leader again. */
  trigger(): void {
    this.#call.trigger();
  }

  /** Forwards the latest lease before the task host gets work. */
  renewHost(): void {
    if (this.#renewedAtMillis > this.#hostRenewedAtMillis) this.#forwardLease();
  }

  /** Resends the lease after the task host reconnects. */
  renewHostAgain(): void {
    this.#hostRenewedAtMillis = Number.NEGATIVE_INFINITY;
    this.renewHost();
  }

  stop(): void {
    this.#call.stop();
  }

  #send(): void {
    const { clock, controlLink, feed, registration, stats } = this.#options;
    const sentAtMillis = clock.monotonicMillis();
    const { open } = this.#tasks;
    const attemptIds = [...open.keys().take(ATTEMPT_IDS_MAX)];
    const beat = {
      nodeId: this.#options.nodeId,
      attemptIds,
      running: [...open.values()].filter(({ phase }) => phase === "running").length,
      stateMark: feed.view.newestMark,
      version: registration.version,
      leaseBoundIndex: this.#hostLease.boundIndex,
      ...stats(),
    };
    controlLink.heartbeat(beat, (answer) => this.#onAnswer(sentAtMillis, answer));
  }

  #onAnswer(sentAtMillis: number, answer: Result<HeartbeatAnswer, NlError>): void {
    if (answer.ok && answer.value.outvoted) this.#options.onOutvoted();
    if (!answer.ok || !answer.value.granted) {
      this.#call.failed();
      return;
    }
    this.#call.succeeded();
    this.#lease.grant({ sentAtMillis, commitIndex: answer.value.commitIndex });
    this.#renewedAtMillis = Math.max(this.#renewedAtMillis, sentAtMillis);
    if (this.#hostLease.observe(answer.value.exemption)) this.#forwardLease();
    else if (this.#isHostDue()) this.renewHost();
    this.#onGranted();
  }

  /** A host without tasks has nothing to terminate, so it does not need every renewal. */
  #isHostDue(): boolean {
    if (this.#tasks.mayHaveWork) return true;
    const { termAfterMillis } = this.#options.settings;
    return this.#renewedAtMillis - this.#hostRenewedAtMillis >= termAfterMillis / IDLE_RENEWALS;
  }

  #forwardLease(): void {
    this.#hostRenewedAtMillis = this.#renewedAtMillis;
    this.#hostLease.renew(this.#renewedAtMillis, this.#otherServers());
  }

  #otherServers(): readonly LinkedNode[] {
    return this.#options.feed.view.servers
      .filter(({ id }) => id !== this.#options.nodeId)
      .map(({ id, rpcAddress }) => ({ nodeId: id, address: rpcAddress }))
      .filter(({ address }) => address !== "");
  }
}
