import { type Holder, OBJECT_STORE } from "../../model/blobs/blob-id.ts";
import { type NodeId, parseAttemptId } from "../../model/ids.ts";
import { BLOB, type BlobRecord, UNSEALED, type Unsealed } from "../../state/blobs/blob.ts";
import { isObjectStoreWritable } from "../../state/blobs/object-store.ts";
import type { DrainIntent, NodeRecord } from "../../state/cluster-state.ts";
import { summarize } from "../../state/log-command.ts";
import type { Leadership } from "../leadership.ts";
import { takesCopies } from "./copy-need.ts";
import { DrainResponses } from "./drain-responses.ts";
import type { RepairQueue } from "./repair-queue.ts";
import type { NodeHealth } from "./trim-stores.ts";

/** A drain stops waiting for a copy that has failed this often. */
const FAILURES_MAX = 5;
/** How long past its deadline a drain waits for a node to store its output, in lost-node timeouts. */
const SEALING_TIMEOUT = 10;

/** Completes a drain when each blob of its node is with a holder that responds, or cannot be copied. */
export class EvacuateNodes {
  readonly #leadership: Leadership;
  readonly #repairs: RepairQueue;
  readonly #lowOnDisk: () => ReadonlySet<NodeId>;
  readonly #responses: DrainResponses;
  readonly #proposed = new Set<NodeId>();

  constructor(leadership: Leadership, repairs: RepairQueue, { suspects, lowOnDisk }: NodeHealth) {
    this.#leadership = leadership;
    this.#repairs = repairs;
    this.#lowOnDisk = lowOnDisk;
    this.#responses = new DrainResponses(leadership, suspects);
  }

  noteResponse(holder: Holder): void {
    this.#responses.review();
    this.#responses.noteResponse(holder);
  }

  review(): void {
    const { view } = this.#leadership.options.replica;
    this.#responses.review();
    this.#repairs.discount(this.#responses.unresponsive());
    if (!this.#repairs.isCurrent) return;
    for (const node of view.nodes.values()) {
      const { id, drain } = node;
      if (drain === null || this.#proposed.has(id) || view.liveAttempts(id).length > 0) continue;
      if (!this.#responses.isSettled(id) || this.#isSealing(id, drain) || this.#isCopying(id))
        continue;
      this.#finish(node, drain);
    }
  }

  #unsealedOn(id: NodeId): readonly Unsealed[] {
    const unsealed = this.#leadership.options.replica.view.records(UNSEALED);
    return [...unsealed.values()].filter(({ nodeId }) => nodeId === id);
  }

  #isSealing(id: NodeId, { deadlineAt }: DrainIntent): boolean {
    const { replica, settings } = this.#leadership.options;
    const now = replica.time();
    const overdue = now - SEALING_TIMEOUT * settings.lostMillis;
    return this.#unsealedOn(id).some(({ since }) => now < deadlineAt || since > overdue);
  }

  #isCopying(id: NodeId): boolean {
    const { view } = this.#leadership.options.replica;
    const hasSpace = (node: NodeRecord): boolean => !this.#lowOnDisk().has(node.id);
    const servers = [...view.nodes.values()].filter(takesCopies).filter(hasSpace);
    const targets: Holder[] = servers.map((server) => server.id);
    if (isObjectStoreWritable(view)) targets.push(OBJECT_STORE);
    const canBeCopied = (blob: BlobRecord): boolean =>
      this.#repairs.failureCount(blob.id) < FAILURES_MAX &&
      targets.some((target) => !blob.holders.includes(target));
    return this.#repairs.blobs().some((blob) => this.#isAlone(blob, id) && canBeCopied(blob));
  }

  #isAlone(blob: BlobRecord, id: NodeId): boolean {
    return blob.holders.includes(id) && this.#repairs.need(blob) === "evacuate";
  }

  #finish({ id: nodeId }: NodeRecord, { startedAt: drainStartedAt }: DrainIntent): void {
    const blobs = this.#leadership.options.replica.view.records(BLOB).values();
    const alone = [...Iterator.from(blobs).filter((blob) => this.#isAlone(blob, nodeId))];
    const remaining = describe(alone, this.#unsealedOn(nodeId));
    this.#proposed.add(nodeId);
    const body = { kind: "finish-evacuation", nodeId, drainStartedAt, remaining } as const;
    this.#leadership.propose(body, () => this.#proposed.delete(nodeId));
  }
}

/** "the output and files of 5 jobs (a, b, c and 2 more), and 1 upload", newest first. */
function describe(blobs: readonly BlobRecord[], unsealed: readonly Unsealed[]): string {
  const attempts = [...blobs.flatMap(({ attemptId }) => attemptId || []), ...unsealed.map(idOf)];
  const jobs = [...new Set(attempts.map((id) => parseAttemptId(id).jobId))].reverse();
  const uploads = blobs.filter(({ content }) => content === "upload").length;
  const jobDataText = `the output and files of ${counted(jobs.length, "job")} (${summarize(jobs, String)})`;
  return [jobs.length > 0 ? jobDataText : [], uploads > 0 ? counted(uploads, "upload") : []]
    .flat()
    .join(", and ");
}

const idOf = ({ id }: Unsealed) => id;
const counted = (count: number, noun: string): string =>
  `${count} ${noun}${count === 1 ? "" : "s"}`;
