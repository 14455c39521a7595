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
 * Runs seeds on every core. Its processes serve one batch after another, because loading and
 * compiling the engine costs as much as several seeds.
 */
export class SeedRunner {
  readonly #workers: BatchWorker[] = [];
  readonly #seedCount: number;

  /** `seedCount` is about the number of seeds in all batches. */
  constructor(seedCount = 0) {
    this.#seedCount = seedCount;
  }

  /**
   * Returns the results in seed order. After too many failures, only the chunks that have started
   * are finished.
   */
  async run(
    all: Chunk,
    onProgress: (done: number, failed: number) => void = () => {},
  ): Promise<Batch> {
    const chunks = splitIntoChunks(all);
    const repeated = { ...all, count: Math.min(REPEATED_SEEDS, Math.ceil(all.count / 6)) };
    const todo = [...chunks, repeated].entries();
    const batches: Batch[] = [];
    let failed = 0;
    let done = 0;
    const work = async (worker: BatchWorker): Promise<void> => {
      // The workers share the iterator, so each chunk is taken once.
      for (const [position, chunk] of todo) {
        if (failed >= FAILURES_MAX) break;
        const batch = await worker.run(chunk);
        batches[position] = batch;
        done = Math.min(all.count, done + chunk.count);
        failed += batch.failures.length;
        onProgress(done, failed);
      }
    };
    const processes = Math.min(navigator.hardwareConcurrency, PROCESSES_MAX, chunks.length);
    while (this.#workers.length < processes) this.#workers.push(new BatchWorker(this.#seedCount));
    try {
      await Promise.all(this.#workers.map(work));
    } catch (error) {
      // One has exited, and the others may be busy. The next batch gets new ones.
      await this.stop();
      throw error;
    }
    return joined(batches.slice(0, chunks.length), batches[chunks.length]);
  }

  async stop(): Promise<void> {
    await Promise.all(this.#workers.splice(0).map((worker) => worker.stop()));
  }
}

/** Runs one batch in processes of its own. */
export async function runInParallel(all: Chunk): Promise<Batch> {
  const runner = new SeedRunner(all.count);
  return runner.run(all).finally(() => runner.stop());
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

/** A separate process, so that it has a core and a heap of its own. */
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
    this.#process.kill();
    await this.#process.exited;
  }
}
