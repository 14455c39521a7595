import { addCount } from "../../lib/collections/add-count.ts";
import { err, type Result } from "../../lib/result.ts";
import type { JobId } from "../../model/ids.ts";
import { ITEMS_FROM_BYTES_MAX } from "../../model/job-fields/items-from.ts";
import { demandOf } from "../../scheduler/capacity.ts";
import { type ItemsSource, itemsSource } from "../../scheduler/items-source.ts";
import { matchingNodes, skipsUnsuited } from "../../scheduler/matching-nodes.ts";
import { unsuitedText } from "../../scheduler/unmet-demands.ts";
import { activeMillis } from "../../state/cluster/pause.ts";
import type { Job, NodeRecord } from "../../state/cluster-state.ts";
import { specOf } from "../../state/jobs/spec-of.ts";
import type { Leadership } from "../leadership.ts";
import { parseItems } from "./parse-items.ts";

/** Per user, so that reads from an unresponsive node do not delay the arrays of other users. */
const READS_PER_USER_MAX = 4;
/** The reason may quote labels and paths. */
const DETAIL_LENGTH_MAX = 300;

/**
 * Lists the items of each array with `items_from` or `all_nodes` that has started, and proposes
 * `fan-out`. An unavailable result is waited for until the array's start timeout. An element of
 * `all_nodes` fails if its node cannot run it.
 */
export class FanOutArrays {
  readonly #leadership: Leadership;
  /** Arrays that are being read or proposed, or that wait for a retry. */
  readonly #busy = new Set<JobId>();
  readonly #readsByUser = new Map<string, number>();
  /** Records are replaced when they change, so each pair is checked once. */
  readonly #suited = new WeakMap<Job, NodeRecord>();
  #isCheckDue = false;

  constructor(leadership: Leadership) {
    this.#leadership = leadership;
  }

  /** Call at the start of the term and whenever the state has changed. */
  checkSoon(): void {
    const { view } = this.#leadership.options.replica;
    if (this.#isCheckDue || view.waits.forItems.size + view.waits.forNodes.size === 0) return;
    this.#isCheckDue = true;
    this.#leadership.soon(() => {
      this.#isCheckDue = false;
      this.#check();
      this.#checkElements();
    });
  }

  #check(): void {
    const { view } = this.#leadership.options.replica;
    for (const id of view.waits.forItems) {
      const job = this.#busy.has(id) ? undefined : view.jobs.get(id);
      if (job === undefined || (this.#readsByUser.get(job.principal) ?? 0) >= READS_PER_USER_MAX)
        continue;
      this.#busy.add(id);
      if (specOf(job.spec).array?.allNodes) this.#propose(job, matchingNodes(view, job));
      else this.#readSource(job);
    }
  }

  #checkElements(): void {
    const { view } = this.#leadership.options.replica;
    for (const [nodeId, jobIds] of view.waits.forNodes) {
      const node = view.nodes.get(nodeId);
      for (const job of [...jobIds].flatMap((id) => view.jobs.get(id) ?? []))
        if (node && this.#suited.get(job) !== node) this.#checkElement(job, node);
    }
  }

  #checkElement(job: Job, node: NodeRecord): void {
    const { view } = this.#leadership.options.replica;
    if (this.#busy.has(job.id) || skipsUnsuited(view, specOf(job.spec))) return;
    const cause = unsuitedText(view, node, demandOf(job));
    if (cause === "") {
      this.#suited.set(job, node);
      return;
    }
    this.#busy.add(job.id);
    const detail = `node ${cause}`.slice(0, DETAIL_LENGTH_MAX).toWellFormed();
    this.#leadership.propose({ kind: "fail-unsuited", jobId: job.id, detail }, () =>
      this.#retryLater(job),
    );
  }

  #readSource(job: Job): void {
    const source = itemsSource(this.#leadership.options.replica.view, job);
    if (source.ok) this.#read(job, source.value);
    else this.#propose(job, source);
  }

  #read(job: Job, { name, attemptId, path }: ItemsSource): void {
    const { replica, results } = this.#leadership.options;
    addCount(this.#readsByUser, job.principal, 1);
    results.read({ attemptId, path, bytesMax: ITEMS_FROM_BYTES_MAX }, (file) => {
      if (this.#leadership.hasEnded) return;
      addCount(this.#readsByUser, job.principal, -1);
      this.checkSoon();
      if (file.ok) {
        const items = parseItems(file.value);
        this.#propose(job, items.ok ? items : err(`the result of ${name} ${items.error}`));
        return;
      }
      const waitedMillis = activeMillis(replica.view, job.run?.startedAt ?? 0, replica.time());
      if (waitedMillis < specOf(job.spec).startTimeoutMillis) this.#retryLater(job);
      else this.#propose(job, err(`cannot read the result of ${name}: ${file.error}`));
    });
  }

  #propose(job: Job, items: Result<readonly string[], string>): void {
    const field = specOf(job.spec).array?.allNodes ? "all_nodes" : "items_from";
    const outcome = items.ok
      ? { items: items.value, error: "" }
      : { items: [], error: `${field}: ${items.error}` };
    this.#leadership.propose({ kind: "fan-out", jobId: job.id, ...outcome }, () =>
      this.#retryLater(job),
    );
  }

  /** Does nothing more if the array has its items by then. */
  #retryLater({ id }: Job): void {
    this.#leadership.after(this.#leadership.options.settings.watchMillis, () => {
      this.#busy.delete(id);
      this.checkSoon();
    });
  }
}
