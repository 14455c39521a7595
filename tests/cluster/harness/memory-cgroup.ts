import { existsSync, mkdirSync, readFileSync, rmdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { until } from "./until.ts";

const IS_V1 = existsSync("/sys/fs/cgroup/memory");

/** A cgroup with a memory limit and no swap, as in a small container. It needs root. */
export class MemoryCgroup {
  readonly #path = join("/sys/fs/cgroup", IS_V1 ? "memory" : "", `nl-test-${crypto.randomUUID()}`);

  constructor(limitBytes: number) {
    mkdirSync(this.#path);
    this.limit(limitBytes);
    const swap = join(this.#path, IS_V1 ? "memory.swappiness" : "memory.swap.max");
    if (existsSync(swap)) writeFileSync(swap, "0");
  }

  limit(bytes: number): void {
    writeFileSync(join(this.#path, IS_V1 ? "memory.limit_in_bytes" : "memory.max"), `${bytes}`);
  }

  /** The words that run a command in the cgroup. */
  get prefix(): readonly string[] {
    return ["sh", "-c", `echo $$ >${this.#path}/cgroup.procs && exec "$@"`, "sh"];
  }

  /** How many processes the kernel has killed for lack of memory. */
  get kills(): number {
    return this.#count(IS_V1 ? "memory.oom_control" : "memory.events", "oom_kill");
  }

  /** The memory that the kernel cannot reclaim. */
  get anonymousBytes(): number {
    return this.#count("memory.stat", IS_V1 ? "total_rss" : "anon");
  }

  /** Its processes must have been told to exit. */
  async remove(): Promise<void> {
    await until("the cgroup is empty", () => this.#read("cgroup.procs") === "");
    rmdirSync(this.#path);
  }

  #count(file: string, name: string): number {
    return Number(new RegExp(`^${name} (\\d+)$`, "m").exec(this.#read(file))?.[1]);
  }

  #read(file: string): string {
    return readFileSync(join(this.#path, file), "utf8");
  }
}
