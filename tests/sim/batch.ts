import { join } from "node:path";
import type { Chunk } from "./batch-worker.ts";
import type { Batch } from "./run.ts";

const PROCESSES_MAX = 8;
/** Few, so that all cores are busy to the end. */
const CHUNK_SEEDS = 5;
const FAILURES_MAX = 20;
/** At most so many seeds are run again at the end: the same seed is the same run (property 21). */
const REPEATED_SEEDS = 20;
/** With fewer seeds, the run ends before the JIT's top tier has paid for itself. */
const COMPILED_WELL_SEEDS = 1_000;

/**
 * Runs seeds of a layer on every core and returns the results in seed order. After too many
 * failures, only the chunks that have started are finished.
 */
export async function runInParallel(
  all: Chunk,
  onProgress: (done: number, failed: number) => void = () => {},
): Promise<Batch> {
  const chunks = splitIntoChunks(all);
  const todo = [...chunks, { ...all, count: Math.min(REPEATED_SEEDS, Math.ceil(all.count / 6)) }];
  const batches: Batch[] = [];
  const processes = Math.min(navigator.hardwareConcurrency, PROCESSES_MAX, chunks.length);
  let failed = 0;
  let done = 0;
  let next = 0;
  const work = async (): Promise<void> => {
    const worker = new BatchWorker(all.count);
    for (let chunk = todo[next]; chunk !== undefined; chunk = todo[next]) {
      if (failed >= FAILURES_MAX) break;
      const position = next;
      next += 1;
      const batch = await worker.run(chunk);
      batches[position] = batch;
      done = Math.min(all.count, done + chunk.count);
      failed += batch.failures.length;
      onProgress(done, failed);
    }
    await worker.stop();
  };
  await Promise.all(Array.from({ length: processes }, work));
  return joined(batches.slice(0, chunks.length), batches[chunks.length]);
}

function joined(batches: readonly Batch[], repeated: Batch | undefined): Batch {
  const whole = batches.filter((batch) => batch !== undefined);
  const reports = whole.flatMap((batch) => batch.reports);
  const failures = whole.flatMap((batch) => batch.failures);
  return {
    reports,
    failures: [...failures, ...reportDifferences(reports, repeated?.reports ?? [])],
  };
}

/** Which seeds were another run the second time. */
export function reportDifferences(
  first: Batch["reports"],
  second: Batch["reports"],
): Batch["failures"] {
  return second.flatMap(({ seed, hash }) => {
    const before = first.find((report) => report.seed === seed);
    if (before === undefined || before.hash === hash) return [];
    const problem = `determinism: hash ${before.hash.toString(16)}, then ${hash.toString(16)}`;
    return [{ seed, problem }];
  });
}

function splitIntoChunks(all: Chunk): readonly Chunk[] {
  const chunks: Chunk[] = [];
  for (let from = 0; from < all.count; from += CHUNK_SEEDS) {
    const count = Math.min(CHUNK_SEEDS, all.count - from);
    chunks.push({ layer: all.layer, from: all.from + from, count });
  }
  return chunks;
}

/** A separate process, so that its heap and JIT state are discarded with it. */
class BatchWorker {
  readonly #process: Bun.Subprocess;
  #pending: PromiseWithResolvers<Batch> = Promise.withResolvers();

  constructor(seedCount: number) {
    const env = {
      // Every core has a worker, so a concurrent collector would only compete with them.
      BUN_JSC_useConcurrentGC: "0",
      ...(seedCount < COMPILED_WELL_SEEDS ? { BUN_JSC_useFTLJIT: "0" } : {}),
    };
    this.#process = Bun.spawn([process.execPath, join(import.meta.dir, "batch-worker.ts")], {
      env: { ...process.env, ...env },
      stdio: ["ignore", "inherit", "inherit"],
      serialization: "advanced",
      ipc: (batch) => this.#pending.resolve(batch),
      onExit: (_, code) => this.#pending.reject(new Error(`a worker exits with ${code}`)),
    });
  }

  run(chunk: Chunk): Promise<Batch> {
    this.#pending = Promise.withResolvers();
    this.#process.send(chunk);
    return this.#pending.promise;
  }

  async stop(): Promise<void> {
    this.#process.disconnect();
    await this.#process.exited;
  }
}
