import type { Result } from "../../lib/result.ts";
import { leavesFiles } from "../../model/artifact-paths.ts";
import { type AttemptId, attemptId, type JobId, parseAttemptId } from "../../model/ids.ts";
import { COPY_BYTES_MAX } from "../../platform/copy-store.ts";
import type { Attempt, ClusterView } from "../../state/cluster-state.ts";
import type { Fact } from "../../state/fact.ts";
import { specOf } from "../../state/jobs/spec-of.ts";
import { pinnedUploads } from "../../state/uploads/pinned-uploads.ts";
import { membersAfter } from "../cluster/members-after.ts";
import type { ApiContext } from "../pipeline/context.ts";
import { fetchUpload } from "../uploads/uploads.ts";

/**
 * With a larger backlog, the oldest attempts are not copied: their nodes are most likely still up.
 */
const WAITING_MAX = 10_000;
/** An attempt that finished earlier comes from log replay: it was copied at the time, or never. */
const RECENT_MILLIS = 10 * 60_000;
const SWEEP_MILLIS = 10 * 60_000;
/** The first retry delay for a failed copy. It doubles, for one hour in total. */
const RETRY_MILLIS = 60_000;
const RETRIES_MAX = 6;

type Retry = { readonly number: number; readonly cancel: () => void };

/**
 * Replicates the output and artifacts of the preceding node's attempts to this node, so that they
 * survive the loss of that node. Attempts are copied one at a time after they finish, and no job
 * waits for this. Also replicates the uploads that schedules need.
 */
export class OutputReplicator {
  readonly #context: ApiContext;
  readonly #waiting = new Set<AttemptId>();
  readonly #retries = new Map<AttemptId, Retry>();
  #isBusy = false;
  #cancelSweep: () => void = () => undefined;

  constructor(context: ApiContext) {
    this.#context = context;
  }

  start(): void {
    const { timers } = this.#context.platform;
    this.#cancelSweep = timers.after(SWEEP_MILLIS, () => {
      void this.#sweep().catch((error: unknown) =>
        this.#warn("cannot remove old output copies", error),
      );
      void this.#fetchScheduleUploads().catch((error: unknown) =>
        this.#warn("a directory is missing", error),
      );
      this.start();
    });
  }

  stop(): void {
    this.#cancelSweep();
    this.#waiting.clear();
    for (const { cancel } of this.#retries.values()) cancel();
    this.#retries.clear();
  }

  onFacts(facts: readonly Fact[]): void {
    for (const fact of facts) {
      if (fact.kind === "job-removed") this.#removeAll(fact.jobId, fact.attempts);
      if (fact.kind !== "attempt-changed" || fact.state !== "exited") continue;
      this.#waiting.add(fact.attemptId);
      const [oldest] = this.#waiting;
      if (this.#waiting.size > WAITING_MAX && oldest !== undefined) this.#waiting.delete(oldest);
    }
    this.#begin();
  }

  #begin(): void {
    if (!this.#isBusy && this.#waiting.size > 0) void this.#run();
  }

  async #run(): Promise<void> {
    this.#isBusy = true;
    const { replica, stopping } = this.#context;
    for (const id of this.#waiting) {
      if (stopping.aborted) break;
      this.#waiting.delete(id);
      const attempt = replica.view.attempt(id);
      try {
        if (attempt !== undefined && this.#isMine(attempt, replica.view)) await this.#copy(attempt);
        this.#retries.delete(id);
      } catch (error) {
        if (!stopping.aborted) this.#tryLater(id, error);
      }
    }
    this.#isBusy = false;
  }

  #tryLater(id: AttemptId, error: unknown): void {
    const number = (this.#retries.get(id)?.number ?? 0) + 1;
    if (number > RETRIES_MAX || this.#retries.size > WAITING_MAX) {
      this.#retries.delete(id);
      this.#warn(`there is no copy of the output of ${id}`, error);
      return;
    }
    const cancel = this.#context.platform.timers.after(RETRY_MILLIS * 2 ** (number - 1), () => {
      this.#waiting.add(id);
      this.#begin();
    });
    this.#retries.set(id, { number, cancel });
  }

  #isMine(attempt: Attempt, view: ClusterView): boolean {
    const { nodeId, platform } = this.#context;
    if (attempt.nodeId === nodeId || membersAfter(view, attempt.nodeId)[0]?.id !== nodeId) {
      return false;
    }
    const isRecent =
      this.#retries.has(attempt.id) ||
      (attempt.finishedAt ?? 0) > platform.clock.now() - RECENT_MILLIS;
    const bytes = attempt.stdoutBytes + attempt.stderrBytes;
    const isWorthIt = bytes > 0 || hasArtifacts(attempt, view);
    return isRecent && isWorthIt && bytes <= COPY_BYTES_MAX;
  }

  async #copy(attempt: Attempt): Promise<void> {
    const { replica, outputLink, copies, diskShortage, stopping: signal } = this.#context;
    const { view } = replica;
    const node = view.nodes.get(attempt.nodeId);
    if (node === undefined) return;
    const hindrance = node.liveness === "alive" ? diskShortage() : `${node.id} is not responding`;
    if (hindrance !== null) throw new Error(hindrance);
    const source = { nodeId: node.id, address: node.rpcAddress };
    const from = { attemptId: attempt.id, source, signal };
    const place = { offset: 0, tailBytes: 0, follow: false, holds: false };
    const files = { ...from, path: "" };
    let bytes = attempt.stdoutBytes + attempt.stderrBytes;
    const artifacts = () =>
      hasArtifacts(attempt, view)
        ? good(outputLink.readArtifacts({ ...files, list: false }))
        : none();
    if (hasArtifacts(attempt, view)) {
      const list = outputLink.readArtifacts({ ...files, list: true });
      for await (const { sizeBytes } of good(list)) bytes += sizeBytes;
    }
    await copies.keep(attempt.id, {
      output: () => good(outputLink.read({ ...from, ...place })),
      artifacts: bytes <= COPY_BYTES_MAX ? artifacts : null,
    });
  }

  /** Copies are removed together with their job. */
  #removeAll(jobId: JobId, attempts: number): void {
    for (let number = 1; number <= attempts; number++) {
      const removing = this.#context.copies.remove(attemptId(jobId, number));
      removing.catch((error: unknown) => this.#warn("cannot remove an old output copy", error));
    }
  }

  /** Removes copies of jobs that were removed while this node was down, or during the copy. */
  async #sweep(): Promise<void> {
    const { copies, replica } = this.#context;
    for (const id of await copies.list()) {
      const { jobId } = parseAttemptId(id);
      if (!replica.view.jobs.has(jobId)) await copies.remove(id);
    }
  }

  /** Every server keeps the uploads of schedules, which outlive the servers that received them. */
  async #fetchScheduleUploads(): Promise<void> {
    const { diskShortage, replica, stopping } = this.#context;
    for (const hash of pinnedUploads(replica.view)) {
      if (stopping.aborted || diskShortage() !== null) return;
      await fetchUpload(this.#context, hash);
    }
  }

  #warn(message: string, error: unknown): void {
    this.#context.platform.logger.log("warn", message, { why: String(error) });
  }
}

function hasArtifacts(attempt: Attempt, view: ClusterView): boolean {
  const job = view.jobs.get(attempt.jobId);
  return job !== undefined && leavesFiles(specOf(job.spec));
}

async function* good<T>(
  items: AsyncIterable<Result<T, { readonly message: string }>>,
): AsyncGenerator<T> {
  for await (const item of items) {
    if (!item.ok) throw new Error(item.error.message);
    yield item.value;
  }
}

async function* none(): AsyncGenerator<never> {}
