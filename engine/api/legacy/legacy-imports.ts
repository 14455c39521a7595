import { packFiles } from "../../blobs/formats/files-pack.ts";
import type { AttemptId } from "../../model/ids.ts";
import { blobSource } from "../../scheduler/inputs/blob-holders.ts";
import type { FindUnrecorded } from "../../scheduler/inputs/manifest-of.ts";
import type { Attempt } from "../../state/cluster-state.ts";
import { artifactsOf } from "../output/read-artifacts.ts";
import type { ApiContext } from "../pipeline/context.ts";

/** A failure is remembered for this long, because detecting an unresponsive node is slow. */
const FAILURE_MILLIS = 5_000;
/** An imported blob stays for this long, for the attempts that need it. */
const KEPT_MILLIS = 10 * 60_000;
/** Imports that run at once. An array may have thousands of parts. */
const RUNNING_MAX = 8;

type Found = ReturnType<FindUnrecorded>;

/**
 * Brings files that have no record into this server's store, so that they can be part of a
 * manifest. Those are the files of attempts that ran before the cluster reached feature level 6.
 */
export class LegacyImports {
  readonly #found = new Map<AttemptId, Found>();
  readonly #queue: (() => Promise<void>)[] = [];
  #running = 0;

  find(context: ApiContext, attempt: Attempt, directory: string): Found {
    const known = this.#found.get(attempt.id);
    if (known !== undefined) return known;
    const pending = { status: "pending", detail: `reading the files of ${directory}` } as const;
    this.#found.set(attempt.id, pending);
    this.#queue.push(() => this.#import(context, attempt, directory));
    if (this.#running < RUNNING_MAX) void this.#work();
    return pending;
  }

  async #work(): Promise<void> {
    this.#running += 1;
    for (let next = this.#queue.shift(); next !== undefined; next = this.#queue.shift())
      await next();
    this.#running -= 1;
  }

  async #import(context: ApiContext, attempt: Attempt, directory: string): Promise<void> {
    const { data, replica, platform, nodeId, stopping } = context;
    const forgetAfter = (millis: number, release = (): void => {}): void => {
      const cancel = platform.timers.after(millis, () => {
        stopping.removeEventListener("abort", cancel);
        this.#found.delete(attempt.id);
        release();
      });
      stopping.addEventListener("abort", cancel);
    };
    async function* chunks() {
      const everything = { path: "", list: false, signal: stopping };
      for await (const chunk of artifactsOf(context, attempt, everything)) {
        if (!chunk.ok) throw new Error(chunk.error.message);
        data.bytes.requireSpace(chunk.value.sizeBytes, chunk.value.offset);
        yield chunk.value;
      }
      stopping.throwIfAborted();
    }
    try {
      const blob = await data.bytes.write(packFiles(attempt.id, chunks()), "pack");
      data.keeper.inventory.checkLater([blob.id]);
      this.#found.set(attempt.id, { ...blob, sources: [blobSource(replica.view, nodeId)] });
      forgetAfter(KEPT_MILLIS, data.keeper.inventory.pin([blob.id]));
    } catch (error) {
      const detail =
        `cannot read the files of ${directory}: ${(error as Error).message}; ` +
        `recreate them with nl rerun ${attempt.jobId}`;
      // A node that has left the cluster never returns.
      const status = replica.view.nodes.has(attempt.nodeId) ? "unavailable" : "missing";
      this.#found.set(attempt.id, { status, detail });
      if (!stopping.aborted) forgetAfter(FAILURE_MILLIS);
    }
  }
}
