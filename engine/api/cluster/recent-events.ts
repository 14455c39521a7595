import type { RecentEvent } from "../../../proto/gen/nl/v1/cluster.ts";
import { cleanLine } from "../../lib/clean-text.ts";
import type { NodeId } from "../../model/ids.ts";
import { statusOf } from "../../model/node/node-status.ts";
import type { NodeContact } from "../../platform/leader-calls.ts";
import { changesPause, currentPause } from "../../state/cluster/pause.ts";
import type { NodeRecord } from "../../state/cluster-state.ts";
import type { Fact } from "../../state/fact.ts";
import { nodeMessage } from "../nodes/node-message.ts";
import type { ApiDeps } from "../pipeline/context.ts";

const EVENTS_MAX = 20;
/** Every status carries the events, so a long reason is cut. */
const TEXT_LENGTH_MAX = 200;
const USUAL_STATUSES: readonly string[] = ["ready", "server only"];

/**
 * The latest leader changes, node statuses and pauses. The leader finds them by comparing what it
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
    const { term } = replica.status().raft;
    const isFirst = term !== this.#term;
    if (isFirst) this.#beginTerm(term);
    const contacts = duties.contacts();
    const { nodes } = replica.view;
    for (const node of nodes.values()) this.#observeNode(node, contacts.get(node.id), isFirst);
    for (const [nodeId, status] of this.#statuses) {
      if (nodes.has(nodeId as NodeId)) continue;
      this.#statuses.delete(nodeId);
      if (status === "removed") continue;
      this.#add({ kind: "node", nodeId, state: "removed", text: `${nodeId} left the cluster` });
    }
    this.#observePause();
  }

  #beginTerm(term: number): void {
    const { nodeId } = this.#deps;
    const ofKind = (kind: string) => this.#events.filter((event) => event.kind === kind);
    this.#term = term;
    this.#statuses = new Map(ofKind("node").map((event) => [event.nodeId, event.state]));
    this.#pauseState = ofKind("pause").at(-1)?.state ?? "resumed";
    const text = `${nodeId} became the leader, term ${term}`;
    this.#add({ kind: "leader", nodeId, state: String(term), text });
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
    const text = `${node.id} ${status}${cause && `: ${cause}`}`;
    this.#add({ kind: "node", nodeId: node.id, state: status, text });
  }

  #observePause(): void {
    const pause = currentPause(this.#deps.replica.view);
    const state = pause === undefined ? "resumed" : "paused";
    if (state === this.#pauseState) return;
    this.#pauseState = state;
    const by = pause && ` by ${pause.principal.replace(/^user\//, "")}`;
    const text = `cluster ${state}${by ?? ""}${pause?.message ? `: ${pause.message}` : ""}`;
    this.#add({ kind: "pause", nodeId: "", state, text }, pause?.startedAt);
  }

  #add(event: Omit<RecentEvent, "at">, at: number = this.#deps.replica.time()): void {
    const text = cleanLine(event.text).slice(0, TEXT_LENGTH_MAX).toWellFormed();
    const events = [...this.#events, { ...event, text, at: Math.round(at) }];
    this.#events = events.sort((a, b) => a.at - b.at).slice(-EVENTS_MAX);
  }
}
