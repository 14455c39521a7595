import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { getPriority, setPriority } from "node:os";
import { orNull } from "../engine/lib/result.ts";

export type Child = Bun.Subprocess<"ignore", "pipe", "pipe">;
type SpawnOptions = Bun.Spawn.SpawnOptions<"ignore", "pipe", "pipe">;

/** Linux shares the CPU between sessions first, so the session needs the low priority too. */
const LOWER = '{ echo 19 >/proc/self/autogroup; } 2>/dev/null; exec nice -n 19 "$@"';
/** On an idle machine, any suite finishes in this time even at the lowest priority. */
const STARVED_MILLIS = 90_000;

/** Runs one process at a time on CPU time that nothing else needs, until `promote` is called. */
export class Background {
  #isYielding: boolean;
  #child: Child | null = null;
  #starved: Child | null = null;

  constructor(isYielding: boolean) {
    this.#isYielding = isYielding;
  }

  /** `collect` awaits the process. It is called again if a starved process had to be replaced. */
  async run<T>(
    argv: readonly string[],
    options: SpawnOptions,
    collect: (child: Child) => Promise<T>,
  ): Promise<T> {
    if (!this.#isYielding) return collect(Bun.spawn([...argv], options));
    const child = Bun.spawn(["sh", "-c", LOWER, "sh", ...argv], { ...options, detached: true });
    this.#child = child;
    const result = await collect(child);
    this.#child = null;
    return this.#starved === child ? this.run(argv, options, collect) : result;
  }

  /** Returns to the normal priority, so that other work on the machine cannot starve the rest. */
  promote(): void {
    this.#isYielding = false;
    const child = this.#child;
    if (child === null || restorePriority(child.pid)) return;
    setTimeout(() => {
      this.#starved = child;
      child.kill("SIGKILL");
    }, STARVED_MILLIS).unref();
  }
}

/** Any user may restore the priority of a session, but only root that of its threads. */
function restorePriority(session: number): boolean {
  orNull(() => writeFileSync(`/proc/${session}/autogroup`, "0"));
  const pids = (orNull(() => readdirSync("/proc")) ?? []).filter(
    (pid) => sessionOf(pid) === session,
  );
  const threads = pids.flatMap((pid) => orNull(() => readdirSync(`/proc/${pid}/task`)) ?? []);
  for (const thread of threads) orNull(() => setPriority(Number(thread), getPriority()));
  return orNull(() => getPriority(session)) === getPriority();
}

function sessionOf(pid: string): number {
  const stat = orNull(() => readFileSync(`/proc/${pid}/stat`, "utf8")) ?? "";
  return Number(stat.slice(stat.lastIndexOf(")") + 2).split(" ")[3]);
}
