import type { SandboxReuse } from "../../../model/node/node-config.ts";
import { nodeFingerprint } from "../process/node-fingerprint.ts";
import { isRoot, type WarmPlan } from "../process/sandbox.ts";
import type { RunningTask, TaskLaunch } from "../task-driver.ts";
import { sandboxKey } from "./warm-pool.ts";

export type ReuseSettings = { readonly sandboxReuse?: SandboxReuse | undefined };

/** For the starter and for what earlier jobs have left charged, on top of a job's own limit. */
export const OVERHEAD_BYTES_MAX = 8 * 1024 * 1024;

/** A longer job saves too little, and a starter would slow its output. */
const SHORT_MILLIS = 2_000;
const RECENT_MILLIS = 60_000;
/** Beyond this, all keys are forgotten. */
const KEYS_MAX = 256;

/**
 * Decides which warm sandbox a separate job may use (ADR-0130).
 *
 * Whether a job is part of a backlog depends on the load, so its result must not depend on that:
 *
 * - Jobs with equal keys have one owner, and would get equal new sandboxes at this moment.
 * - Unless nl is root, a job can use process 1 of a new sandbox, as in `>/proc/1/fd/1`. A starter
 *   must deny that, so such a node shares sandboxes only if its setting is `on`.
 * - A starter costs more than a new sandbox, so it needs a recent short job with the same key.
 *
 * For example, Alice has 500 jobs that differ in their commands and labels. The first get new
 * sandboxes, and the next ones start and reuse one for each slot. Then a package replaces
 * /etc/ld.so.cache. The later jobs have another key, and the sandboxes with the old file expire.
 */
export class Backlogs {
  readonly #settings: ReuseSettings;
  readonly #keys = new WeakMap<TaskLaunch, string>();
  /** When the latest short job with each key ended. */
  readonly #shortAt = new Map<string, number>();

  constructor(settings: ReuseSettings) {
    this.#settings = settings;
  }

  get mayShare(): boolean {
    const { sandboxReuse = "auto" } = this.#settings;
    return sandboxReuse === "auto" ? isRoot() : sandboxReuse === "on";
  }

  /** Null if the job gets a new sandbox. */
  admit(launch: TaskLaunch, { isolation }: WarmPlan): string | null {
    const fingerprint = nodeFingerprint(launch, isolation?.work);
    if (fingerprint === null) return null;
    const key = sandboxKey(launch, isolation?.work, fingerprint);
    this.#keys.set(launch, key);
    return performance.now() - (this.#shortAt.get(key) ?? -Infinity) < RECENT_MILLIS ? key : null;
  }

  /** Call it when a task has started, in any sandbox. */
  observe(launch: TaskLaunch, { exited }: RunningTask): void {
    const key = this.#keys.get(launch);
    if (key === undefined) return;
    const startedAt = performance.now();
    const onExit = (): void => {
      const now = performance.now();
      if (now - startedAt > SHORT_MILLIS) return;
      if (this.#shortAt.size >= KEYS_MAX) this.#shortAt.clear();
      this.#shortAt.set(key, now);
    };
    exited.then(onExit, () => undefined);
  }
}

/** The launch whose limits the cgroup of a backlog's sandbox has. */
export function withOverhead(launch: TaskLaunch): TaskLaunch {
  const { spec } = launch;
  const memoryBytes = spec.resources.memoryBytes + OVERHEAD_BYTES_MAX;
  return { ...launch, spec: { ...spec, resources: { ...spec.resources, memoryBytes } } };
}
