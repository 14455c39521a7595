import { phaseReport, reportCalls } from "../../executor/report.ts";
import { assert } from "../../lib/assert.ts";
import { err } from "../../lib/result.ts";
import { type NlError, nlError } from "../../model/error-code.ts";
import type { Index, NodeId } from "../../model/ids.ts";
import {
  INSTANCE_IS_COPY,
  INSTANCE_MUST_WAIT,
  instanceOf,
  isSameInstance,
} from "../../model/node/instance.ts";
import type { Done } from "../../platform/completion.ts";
import type { HostBeat } from "../../platform/host-link.ts";
import type { Orders } from "../../platform/leader-calls.ts";
import type { Attempt, NodeRecord } from "../../state/cluster-state.ts";
import type { CommandBody, RegisterNode } from "../../state/command.ts";
import type { Leadership } from "../leadership.ts";
import type { WatchNodes } from "../watch-nodes.ts";

/**
 * Lets one instance at a time act as a worker node (ADR-0143).
 *
 * Invariants: only the registered instance gets a lease. Another replaces it only when none of its
 * fenced tasks can run. It is called a copy only if the registered agent has repeated a challenge
 * that was issued after its claim, so no delay makes a reboot look like a copy.
 *
 * Example: a worker reboots while it runs a job, and returns after 8 s. Nothing repeats the
 * challenge, so the node is lost after 30 s, and the new instance registers.
 */

type Proposed = Parameters<Leadership["propose"]>[1];

/** The registrations of other instances that wait. */
type Contest = {
  challenge: string;
  readonly claims: Map<string, { claimedAtMillis: number; isCopy: boolean }>;
};

/** At the limit, a node's claims start again. */
const CLAIMS_MAX = 100;
const COPY_REPORTED_MILLIS = 3_600_000;

export class NodeInstances {
  readonly #leadership: Leadership;
  readonly #nodes: WatchNodes;
  readonly #contests = new Map<NodeId, Contest>();
  readonly #copyAtMillis = new Map<NodeId, number>();
  /** The index up to which a new instance may still be applied; null if not known yet. */
  readonly #replacing = new Map<NodeId, Index | null>();
  /** The node has not received attempts from later entries. */
  readonly #orderedIndex = new Map<NodeId, Index>();
  readonly #firstIndex: Index;
  #challenges = 0;

  constructor(leadership: Leadership, nodes: WatchNodes) {
    this.#leadership = leadership;
    this.#nodes = nodes;
    this.#firstIndex = this.#view.appliedIndex;
  }

  get #view() {
    return this.#leadership.options.replica.view;
  }

  hasCopy(nodeId: NodeId): boolean {
    const atMillis = this.#copyAtMillis.get(nodeId);
    return atMillis !== undefined && this.#now() - atMillis < COPY_REPORTED_MILLIS;
  }

  /** Null if the caller may act as the node. */
  rejectCall(nodeId: NodeId, instance: string | undefined): NlError | null {
    const node = this.#view.nodes.get(nodeId);
    const registered = node && instanceOf(node);
    const isOwn = registered === undefined || registered === instance;
    if (isOwn && !this.#isReplacing(nodeId)) return null;
    return nlError("refused", `another instance of node ${nodeId} has registered`);
  }

  /** Passes on the heartbeat of the registered instance. A poll may outlast its registration. */
  receive(
    beat: HostBeat,
    done: Done<Orders, NlError>,
    serve: (done: Done<Orders, NlError>) => void,
  ): void {
    const { nodeId, agent } = beat;
    const node = this.#view.nodes.get(nodeId);
    // The task host of an earlier version outlives an upgrade, and names no instance.
    const instance = beat.instance ?? (agent === null && node ? instanceOf(node) : undefined);
    const rejection = this.rejectCall(nodeId, instance);
    if (rejection !== null) {
      this.#leadership.options.timers.soon(() => done(err(rejection)));
      return;
    }
    const contest = this.#contests.get(nodeId);
    if (contest !== undefined && contest.challenge === agent?.challenge) {
      for (const claim of contest.claims.values()) claim.isCopy = true;
    }
    serve((orders) => {
      const late = this.rejectCall(nodeId, instance);
      if (late !== null) return done(err(late));
      if (!orders.ok || !orders.value.granted) return done(orders);
      this.#orderedIndex.set(nodeId, this.#view.appliedIndex);
      const challenge = this.#contests.get(nodeId)?.challenge;
      done({ ...orders, value: { ...orders.value, challenge } });
    });
  }

  /** Null if the caller may register now. */
  rejectRegistration(caller: RegisterNode): NlError | null {
    const known = this.#view.nodes.get(caller.nodeId);
    // Apply rejects the registration of a removed or wiped node, and gives the reason.
    if (known === undefined || known.storeId !== caller.storeId) return null;
    if (this.#isReplacing(known.id)) return mustWait(known.id);
    if (instanceOf(known) === undefined || isSameInstance(known, caller)) return null;
    if (known.liveness === "lost" || this.#hasRebooted(known)) return null;
    const isSilent = this.#nodes.suspects.has(known.id);
    if (isSilent && this.#receivedAttempts(known.id).length === 0) return null;
    const isCopy = this.#claim(known.id, instanceOf(caller) ?? "");
    return isCopy && !isSilent ? this.#rejectCopy(caller) : mustWait(known.id);
  }

  /** Proposes a registration that was not rejected. */
  register(node: RegisterNode, done: Proposed): void {
    const { nodeId } = node;
    const known = this.#view.nodes.get(nodeId);
    const registration = { kind: "register-node", node } as const;
    if (known?.storeId !== node.storeId || instanceOf(known) === instanceOf(node)) {
      this.#leadership.propose(registration, done);
      return;
    }
    this.#replacing.set(nodeId, null);
    this.#contests.delete(nodeId);
    const starts = reportCalls(this.#possibleStarts(known, node)).map(
      (reports) => ({ kind: "report-attempts", reports }) as const,
    );
    this.#proposeInOrder([...starts, registration], (proposed) => {
      const isSettled = proposed.ok || proposed.error.kind !== "indefinite";
      if (isSettled) this.#replacing.delete(nodeId);
      else this.#replacing.set(nodeId, this.#leadership.options.replica.status().raft.lastIndex);
      done(proposed);
    });
  }

  onNodeRemoved(nodeId: NodeId): void {
    for (const table of [this.#contests, this.#copyAtMillis, this.#replacing, this.#orderedIndex])
      table.delete(nodeId);
  }

  /** Stops at the first failure. A later term may have another registered instance. */
  #proposeInOrder([first, ...rest]: readonly CommandBody[], done: Proposed): void {
    assert(first !== undefined, "there is a command to propose");
    this.#leadership.propose(first, (proposed) => {
      if (!proposed.ok || rest.length === 0) done(proposed);
      else if (this.#leadership.hasEnded) done(err({ kind: "dropped" }));
      else this.#proposeInOrder(rest, done);
    });
  }

  /**
   * The journal of a copy lacks the attempts that the original has started since. An attempt that
   * the log shows as starting is never started again.
   */
  #possibleStarts(known: NodeRecord, caller: RegisterNode) {
    const isSame = instanceOf(known) === undefined || isSameInstance(known, caller);
    if (isSame || this.#hasRebooted(known)) return [];
    return this.#receivedAttempts(known.id)
      .filter(({ state }) => state === "assigned")
      .map((attempt) => phaseReport(known.id, attempt, "starting"));
  }

  #receivedAttempts(nodeId: NodeId): readonly Attempt[] {
    const index = this.#orderedIndex.get(nodeId) ?? this.#firstIndex;
    return this.#view.liveAttempts(nodeId).filter(({ fence }) => fence <= index);
  }

  #hasRebooted(node: NodeRecord): boolean {
    return this.#leadership.options.localTasks?.hasRebooted(node) ?? false;
  }

  #isReplacing(nodeId: NodeId): boolean {
    const settledAt = this.#replacing.get(nodeId);
    return settledAt !== undefined && (settledAt === null || this.#view.appliedIndex < settledAt);
  }

  /** Returns whether the registered agent has run since the claim. One that is not repeated expires. */
  #claim(nodeId: NodeId, instance: string): boolean {
    const { suspectMillis } = this.#leadership.options.settings;
    const contest = this.#contests.getOrInsert(nodeId, { challenge: "", claims: new Map() });
    const claim = contest.claims.get(instance);
    if (claim !== undefined && this.#now() - claim.claimedAtMillis < suspectMillis) {
      claim.claimedAtMillis = this.#now();
      return claim.isCopy;
    }
    if (contest.claims.size >= CLAIMS_MAX) contest.claims.clear();
    contest.claims.set(instance, { claimedAtMillis: this.#now(), isCopy: false });
    this.#challenges += 1;
    contest.challenge = `${this.#leadership.term}.${this.#challenges}`;
    return false;
  }

  #rejectCopy(caller: RegisterNode): NlError {
    const [nodeId, instance] = [caller.nodeId, instanceOf(caller)];
    this.#leadership.options.logger.log("warn", "rejected a copy of a node", { nodeId });
    this.#copyAtMillis.set(nodeId, this.#now());
    // The user may stop the original, and start this copy again. An earlier version repeats its
    // call through each server, and stops only if the last one answers `refused`.
    if (instance !== undefined) this.#contests.get(nodeId)?.claims.delete(instance);
    return nlError(
      instance === undefined ? "refused" : INSTANCE_IS_COPY,
      `node ${nodeId} is already running from another copy of this data directory`,
      "to add this machine, delete the directory and join again",
    );
  }

  #now(): number {
    return this.#leadership.options.clock.monotonicMillis();
  }
}

const mustWait = (nodeId: NodeId): NlError =>
  nlError(
    INSTANCE_MUST_WAIT,
    `node ${nodeId} last ran in another boot or directory, and may still be running there`,
    "this is normal for up to 30 s after a reboot",
  );
