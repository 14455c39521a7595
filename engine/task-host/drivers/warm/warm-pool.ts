import { statSync } from "node:fs";
import type { Mount, TaskLaunch } from "../task-driver.ts";

type Warm = { readonly isReusable: boolean; discard(): Promise<void> };

type Idle<T> = { readonly key: string; readonly warm: T; readonly timer: Timer };

const IDLE_MILLIS = 2_000;
/** Beyond this, the sandbox that has been idle for longest is discarded. */
const IDLE_MAX = 256;
/** After a failure, the tasks with that key get a sandbox each for this long. */
const COLD_MILLIS = 30_000;

const NOT_IN_LAUNCH_KEY = blank<TaskLaunch>([
  "attemptId",
  "fence",
  "directory",
  "env",
  "mounts",
  "ownDirectories",
  // JSON omits a function too, but only on its slow path.
  "onOutput",
  "onNote",
]);
const NOT_IN_SPEC_KEY = blank<TaskLaunch["spec"]>([
  "name",
  "command",
  "workdir",
  "env",
  // These differ between separate jobs, and no driver's isolation depends on them.
  "labels",
  "description",
  "after",
  "notify",
  "retries",
  "timeoutMillis",
  "explicit",
]);

/** The warm sandboxes or containers that wait for an element, by `sandboxKey`. */
export class WarmPool<T extends Warm> {
  readonly #noun: string;
  /** Oldest first. */
  readonly #idle: Idle<T>[] = [];
  readonly #cold = new Set<string>();

  constructor(noun: string) {
    this.#noun = noun;
  }

  take(key: string): T | null {
    const idle = this.#idle.findLast((one) => one.key === key && one.warm.isReusable);
    return idle === undefined ? null : this.#remove(idle);
  }

  keep(key: string, warm: T): void {
    if (!warm.isReusable) return void warm.discard();
    const timer = setTimeout(() => void this.#remove(idle).discard(), IDLE_MILLIS);
    const idle = { key, warm, timer: timer.unref() };
    this.#idle.push(idle);
    const [oldest = idle] = this.#idle;
    if (this.#idle.length > IDLE_MAX) void this.#remove(oldest).discard();
  }

  isCold(key: string): boolean {
    return this.#cold.has(key);
  }

  /** A new sandbox either works, or reports the cause to the job's owner. */
  turnCold(key: string, { array, backlog }: TaskLaunch, why: string): null {
    if (this.#cold.has(key)) return null;
    const subject = backlog ? `the backlog of ${backlog}` : `array ${array}`;
    console.error(`${subject} runs without a warm ${this.#noun}: ${why}`);
    this.#cold.add(key);
    setTimeout(() => this.#cold.delete(key), COLD_MILLIS).unref();
    return null;
  }

  /** Discards the idle ones. */
  async close(): Promise<void> {
    await Promise.all([...this.#idle].map((idle) => this.#remove(idle).discard()));
  }

  #remove(idle: Idle<T>): T {
    clearTimeout(idle.timer);
    this.#idle.splice(this.#idle.indexOf(idle), 1);
    return idle.warm;
  }
}

/**
 * Elements share a sandbox only if their launches are equal in everything that the starter does
 * not set for each of them, including the array or backlog and any field that is added later.
 * `work` is the mount that each element has for itself.
 */
export function sandboxKey(
  launch: TaskLaunch,
  work: Mount | null | undefined,
  identity: unknown,
): string {
  // A mount keeps showing a directory that has since been replaced.
  const sources = launch.mounts.map((one) =>
    one === work ? one.target : [one, statSync(one.source).ino],
  );
  const spec = { ...launch.spec, ...NOT_IN_SPEC_KEY };
  return JSON.stringify([{ ...launch, ...NOT_IN_LAUNCH_KEY, spec }, sources, identity]);
}

/** Removes fields from JSON. A rest pattern takes several times as long for an object this large. */
function blank<T>(names: readonly (keyof T)[]): object {
  return Object.fromEntries(names.map((name) => [name, undefined]));
}
