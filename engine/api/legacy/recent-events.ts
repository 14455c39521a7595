import type { RecentEvent } from "../../../proto/gen/nl/v1/cluster.ts";
import type { NodeId } from "../../model/ids.ts";
import { statusOf } from "../../model/node/node-status.ts";
import type { NodeContact } from "../../platform/leader-calls.ts";
import { changesPause, currentPause } from "../../state/cluster/pause.ts";
import type { NodeRecord } from "../../state/cluster-state.ts";
import {
  CLUSTER_EVENT,
  type EventContent,
  leaderEvent,
  nodeEvent,
  pauseEvent,
  REMOVED,
} from "../../state/events/cluster-event.ts";
import type { Fact } from "../../state/fact.ts";
import { nodeMessage } from "../nodes/node-message.ts";
import type { ApiDeps } from "../pipeline/context.ts";

const EVENTS_MAX = 20;
const USUAL_STATUSES: readonly string[] = ["ready", "server only"];

/**
 * The events of a cluster that cannot store them yet. The leader finds them by comparing what it
 * sees with what it saw. Other servers copy its list, and continue it when they lead.
 */
export class RecentEvents {
  readonly #deps: Pick<ApiDeps, "replica" | "duties" | "nodeId">;
  #events: readonly RecentEvent[] = [];
  #term = 0;
  #statuses = new Map<string, string>();
  #pauseState = "";

  constructor(deps: Pick<ApiDeps, "replica" | "duties" | "nodeId">) {
    this.#deps = deps;
  }

  list(): RecentEvent[] {
    return [...this.#events];
  }

  copy(events: readonly RecentEvent[]): void {
    this.#events = events;
  }

  /** A drain or a pause may be undone before the next poll. Call it only on the leader. */
  onFacts(facts: readonly Fact[]): void {
    const { nodes } = this.#deps.replica.view;
    const isDrain = (fact: Fact) => fact.kind === "node-changed" && nodes.get(fact.nodeId)?.drain;
    if (facts.some((fact) => changesPause(fact) || isDrain(fact))) this.observe();
  }

  /** Call it only on the leader. */
  observe(): void {
    const { replica, duties } = this.#deps;
    if (replica.view.featureLevel >= CLUSTER_EVENT.level) return;
    const { term } = replica.status().raft;
    const isFirst = term !== this.#term;
    if (isFirst) this.#beginTerm(term);
    const contacts = duties.contacts();
    const { nodes } = replica.view;
    for (const node of nodes.values()) this.#observeNode(node, contacts.get(node.id), isFirst);
    for (const [nodeId, status] of this.#statuses) {
      if (nodes.has(nodeId as NodeId)) continue;
      this.#statuses.delete(nodeId);
      if (status === REMOVED) continue;
      this.#add(nodeEvent(nodeId, REMOVED, ""));
    }
    this.#observePause();
  }

  #beginTerm(term: number): void {
    const { nodeId } = this.#deps;
    const ofKind = (kind: string) => this.#events.filter((event) => event.kind === kind);
    this.#term = term;
    this.#statuses = new Map(ofKind("node").map((event) => [event.nodeId, event.state]));
    this.#pauseState = ofKind("pause").at(-1)?.state ?? "resumed";
    this.#add(leaderEvent(nodeId, term));
  }

  #observeNode(node: NodeRecord, contact: NodeContact | undefined, isFirst: boolean): void {
    const { status, cause } = statusOf(nodeMessage(node, this.#deps.replica.view, contact));
    const before = this.#statuses.get(node.id);
    this.#statuses.set(node.id, status);
    // A full list may have lost the event of a worker that has been in this status for long.
    const mayBeOld = this.#events.length === EVENTS_MAX && !node.roles.includes("server");
    const isKnown =
      isFirst && before === undefined && (mayBeOld || USUAL_STATUSES.includes(status));
    if (isKnown || status === before) return;
    this.#add(nodeEvent(node.id, status, cause));
  }

  #observePause(): void {
    const pause = currentPause(this.#deps.replica.view);
    const state = pause === undefined ? "resumed" : "paused";
    if (state === this.#pauseState) return;
    this.#pauseState = state;
    this.#add(pauseEvent(pause), pause?.startedAt);
  }

  #add(event: EventContent, at: number = this.#deps.replica.time()): void {
    const events = [...this.#events, { ...event, at: Math.round(at) }];
    this.#events = events.sort((a, b) => a.at - b.at).slice(-EVENTS_MAX);
  }
}
