import { existsSync, readdirSync, readFileSync } from "node:fs";
import { until } from "./until.ts";

/** A fault to inject into system calls; see `--inject` in strace(1). */
type Injection = {
  readonly calls: readonly string[];
  /** `error=EIO`, `delay_enter=3000000` (microseconds) … */
  readonly effect: string;
};

/** Makes system calls of a running process fail or stall until `stop`. Requires `strace`. */
export class Syscalls {
  readonly #tracer: Bun.Subprocess;

  private constructor(tracer: Bun.Subprocess) {
    this.#tracer = tracer;
  }

  /** Resolves once every thread is traced, or the process has died from the fault. */
  static async inject(pid: number, { calls, effect }: Injection): Promise<Syscalls> {
    const list = calls.join(",");
    const tracer = Bun.spawn(
      ["strace", "-f", "-q", "-o", "/dev/null", "-p", String(pid)].concat([
        "-e",
        `trace=${list}`,
        "-e",
        `inject=${list}:${effect}`,
      ]),
      { stdin: "ignore", stdout: "ignore", stderr: "ignore" },
    );
    await until(`strace holds every thread of ${pid}`, () => hasExited(pid) || isTraced(pid));
    return new Syscalls(tracer);
  }

  /** Detaches; the process continues. */
  async stop(): Promise<void> {
    this.#tracer.kill("SIGINT");
    await this.#tracer.exited;
  }
}

const hasExited = (pid: number): boolean => !existsSync(`/proc/${pid}`);

function isTraced(pid: number): boolean {
  const threads = `/proc/${pid}/task`;
  return readdirSync(threads).every((thread) => {
    const status = readFileSync(`${threads}/${thread}/status`, "utf8");
    return !/^TracerPid:\s*0$/m.test(status);
  });
}
