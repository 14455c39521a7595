import { err, ok } from "../lib/result.ts";
import type { NlError } from "../model/error-code.ts";
import type { NodeId } from "../model/ids.ts";
import type { Done } from "../platform/completion.ts";
import type { HostBeat } from "../platform/host-link.ts";
import type { Orders } from "../platform/leader-calls.ts";
import type { Fact } from "../state/fact.ts";
import { changesExemption } from "../state/nodes/lease-exemption.ts";
import { decideForHost } from "./decide-for-host.ts";
import { type Heartbeats, noLeader } from "./heartbeats.ts";
import type { Leadership } from "./leadership.ts";
import type { ReportBatcher } from "./report-batcher.ts";

/** This many reports fit into one log entry, even with the longest details. */
const REPORTS_AT_ONCE = 100;

/** The leader's orders. The caller, which holds the key, adds the secrets of the starts. */
const NOT_GRANTED: Orders = {
  granted: false,
  starts: [],
  stops: [],
  declines: [],
  settled: [],
  queues: [],
};

type Waiting = { readonly beat: HostBeat; readonly finish: () => void };

/**
 * Answers the calls of worker nodes. Like a heartbeat, each response follows its own quorum round.
 * A call may long-poll while there are no orders.
 */
export class WorkerSessions {
  readonly #leadership: Leadership;
  readonly #heartbeats: Heartbeats;
  readonly #reports: ReportBatcher;
  readonly #waiting = new Set<Waiting>();

  constructor(leadership: Leadership, heartbeats: Heartbeats, reports: ReportBatcher) {
    this.#leadership = leadership;
    this.#heartbeats = heartbeats;
    this.#reports = reports;
  }

  receive(beat: HostBeat, done: Done<Orders, NlError>): void {
    const waitMillis = beat.agent?.waitMillis ?? 0;
    this.#request(beat, { isUrgent: beat.agent !== null && waitMillis === 0 }, (answer) => {
      if (answer.ok && waitMillis > 0 && isNothing(answer.value))
        this.#wait(beat, waitMillis, done);
      else done(answer);
    });
  }

  onFacts(facts: readonly Fact[]): void {
    if (this.#waiting.size === 0) return;
    const changed = new Set(facts.map((fact) => this.#nodeOf(fact)));
    const concernsAll = facts.some(changesExemption);
    for (const waiting of [...this.#waiting]) {
      if (concernsAll || changed.has(waiting.beat.nodeId)) waiting.finish();
    }
  }

  /** Called when leadership ends. The new leader must answer pending calls. */
  end(): void {
    for (const { finish } of [...this.#waiting]) finish();
  }

  #request(
    beat: HostBeat,
    { isUrgent }: { readonly isUrgent: boolean },
    done: Done<Orders, NlError>,
  ): void {
    this.#heartbeats.receiveFromWorker(beat, isUrgent, (answer) => {
      if (!answer.ok || !answer.value.granted) {
        done(answer.ok ? ok(NOT_GRANTED) : answer);
        return;
      }
      const { replica } = this.#leadership.options;
      const { reports, ...orders } = decideForHost(beat, replica.view, replica.time());
      // The node repeats its tasks in every heartbeat until the log shows them.
      for (let from = 0; from < reports.length; from += REPORTS_AT_ONCE) {
        this.#reports.receive(reports.slice(from, from + REPORTS_AT_ONCE), () => {});
      }
      done(ok({ ...orders, granted: true, exemption: answer.value.exemption }));
    });
  }

  #wait(beat: HostBeat, millis: number, done: Done<Orders, NlError>): void {
    const finish = (): void => {
      if (!this.#waiting.delete(waiting)) return;
      cancel();
      if (this.#leadership.hasEnded) done(err(noLeader()));
      else this.#request(beat, { isUrgent: true }, done);
    };
    const waiting = { beat, finish };
    this.#waiting.add(waiting);
    const cancel = this.#leadership.after(millis, finish);
  }

  #nodeOf(fact: Fact): NodeId | null | undefined {
    if (fact.kind === "attempt-recalled") return fact.nodeId;
    if (fact.kind === "attempt-changed" || fact.kind === "node-changed") return fact.nodeId;
    if (fact.kind !== "job-changed") return undefined;
    return this.#leadership.options.replica.view.jobs.get(fact.jobId)?.run?.nodeId;
  }
}

const isNothing = ({ granted, starts, stops, declines, settled }: Orders): boolean =>
  granted && starts.length + stops.length + declines.length + settled.length === 0;
