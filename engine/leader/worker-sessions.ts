import { reportCalls } from "../executor/report.ts";
import { err, ok } from "../lib/result.ts";
import type { NlError } from "../model/error-code.ts";
import type { NodeId } from "../model/ids.ts";
import type { Done } from "../platform/completion.ts";
import type { HeartbeatAnswer } from "../platform/control-link.ts";
import type { HostBeat } from "../platform/host-link.ts";
import type { Orders } from "../platform/leader-calls.ts";
import type { Fact } from "../state/fact.ts";
import { changesExemption } from "../state/nodes/lease-exemption.ts";
import { decideForHost } from "./decide-for-host.ts";
import { type Heartbeats, noLeader } from "./heartbeats.ts";
import type { Leadership } from "./leadership.ts";
import type { ReportBatcher } from "./report-batcher.ts";

const SETTLED_WAITING_MAX = 100;

/** The leader's orders. The caller, which holds the key, adds the secrets of the starts. */
const NOT_GRANTED: Orders = {
  granted: false,
  starts: [],
  stops: [],
  declines: [],
  settled: [],
  queues: [],
};

/**
 * Answers the calls of worker nodes. Like a heartbeat, each response follows its own quorum round.
 * A call may long-poll while there are no orders.
 */
export class WorkerSessions {
  readonly #leadership: Leadership;
  readonly #heartbeats: Heartbeats;
  readonly #reports: ReportBatcher;
  /** The functions that end each node's polls. It has several only if it gave up on a call. */
  readonly #waiting = new Map<NodeId, readonly (() => void)[]>();

  constructor(leadership: Leadership, heartbeats: Heartbeats, reports: ReportBatcher) {
    this.#leadership = leadership;
    this.#heartbeats = heartbeats;
    this.#reports = reports;
  }

  receive(beat: HostBeat, done: Done<Orders, NlError>): void {
    const waitMillis = beat.agent?.waitMillis ?? 0;
    const isUrgent = beat.agent !== null && (waitMillis === 0 || !this.#isSteady(beat));
    const respond = this.#withOrders(beat, (answer) => {
      if (answer.ok && waitMillis > 0 && canWait(answer.value)) this.#wait(beat, waitMillis, done);
      else done(answer);
    });
    this.#heartbeats.receiveFromWorker(beat, isUrgent, respond);
  }

  onFacts(facts: readonly Fact[]): void {
    if (this.#waiting.size === 0) return;
    if (facts.some(changesExemption)) this.#wakeAll();
    for (const fact of facts) {
      const nodeId = this.#orderedNode(fact);
      if (nodeId !== null) this.#wake(nodeId);
    }
  }

  /** Called when leadership ends. The new leader must answer pending calls. */
  end(): void {
    this.#wakeAll();
  }

  /** Whether the node and the log agree that all of its attempts are running. */
  #isSteady({ nodeId, tasks }: HostBeat): boolean {
    const live = this.#leadership.options.replica.view.liveAttempts(nodeId);
    return (
      tasks.every(({ phase }) => phase === "running") &&
      live.every(({ state }) => state === "running")
    );
  }

  #withOrders(beat: HostBeat, done: Done<Orders, NlError>): Done<HeartbeatAnswer, NlError> {
    return (answer) => {
      if (!answer.ok || !answer.value.granted) {
        done(answer.ok ? ok(NOT_GRANTED) : answer);
        return;
      }
      const { replica } = this.#leadership.options;
      const { reports, ...orders } = decideForHost(beat, replica.view, replica.time());
      // The node repeats its tasks in every heartbeat until the log shows them.
      for (const call of reportCalls(reports)) this.#reports.receive(call, () => {});
      done(ok({ ...orders, granted: true, exemption: answer.value.exemption }));
    };
  }

  #wait(beat: HostBeat, millis: number, done: Done<Orders, NlError>): void {
    const { nodeId } = beat;
    const cancel = this.#leadership.after(millis, () => this.#wake(nodeId));
    const finish = (): void => {
      cancel();
      if (this.#leadership.hasEnded) done(err(noLeader()));
      else this.#heartbeats.finishPoll(beat, this.#withOrders(beat, done));
    };
    this.#waiting.set(nodeId, [...(this.#waiting.get(nodeId) ?? []), finish]);
  }

  #wakeAll(): void {
    for (const nodeId of [...this.#waiting.keys()]) this.#wake(nodeId);
  }

  #wake(nodeId: NodeId): void {
    const polls = this.#waiting.get(nodeId) ?? [];
    this.#waiting.delete(nodeId);
    for (const finish of polls) finish();
  }

  /** The node that may have new orders. A node gets none from the progress that it has reported. */
  #orderedNode(fact: Fact): NodeId | null {
    if (fact.kind === "attempt-recalled" || fact.kind === "node-changed") return fact.nodeId;
    if (fact.kind === "attempt-changed") {
      return fact.state === "assigned" || fact.state === "lost" ? fact.nodeId : null;
    }
    if (fact.kind !== "job-changed") return null;
    const run = this.#leadership.options.replica.view.jobs.get(fact.jobId)?.run;
    return run && run.cancelRequestedAt !== null ? run.nodeId : null;
  }
}

/** Settled tasks only take up space in the node's calls, so a few of them do not end a poll. */
const canWait = ({ granted, starts, stops, declines, settled }: Orders): boolean =>
  granted &&
  starts.length + stops.length + declines.length === 0 &&
  settled.length < SETTLED_WAITING_MAX;
