export type Child = Bun.Subprocess<"ignore", "pipe", "pipe">;

/** Linux shares the CPU between sessions first, so the session needs the low priority too. */
const LOWER = '{ echo 19 >/proc/self/autogroup; } 2>/dev/null; exec nice -n 19 "$@"';
/** Any user may restore the priority of a session, but only root that of its processes. */
const RESTORE = 'echo 0 >"/proc/$1/autogroup"; renice 0 -p $(ps -L -o lwp= -s "$1")';

/** Runs one process at a time on CPU time that nothing else needs, until `promote` is called. */
export class Background {
  #isYielding: boolean;
  #child: Child | null = null;

  constructor(isYielding: boolean) {
    this.#isYielding = isYielding;
  }

  spawn(argv: readonly string[], options: Bun.Spawn.SpawnOptions<"ignore", "pipe", "pipe">): Child {
    if (!this.#isYielding) return Bun.spawn([...argv], options);
    this.#child = Bun.spawn(["sh", "-c", LOWER, "sh", ...argv], { ...options, detached: true });
    return this.#child;
  }

  /** Returns to the normal priority, so that other work on the machine cannot starve the rest. */
  promote(): void {
    this.#isYielding = false;
    if (this.#child === null || this.#child.exitCode !== null) return;
    Bun.spawnSync(["sh", "-c", RESTORE, "sh", String(this.#child.pid)]);
  }
}
