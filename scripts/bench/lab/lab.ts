import { closeSync, mkdtempSync, openSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { waitForExit } from "../../../cmd/data-root/process-file.ts";
import { nodeEnvironment } from "../../../engine/model/node/runtime-environment.ts";

const LOG_LINES = 8;
const STOP_MILLIS = 5_000;

export type Started = { readonly name: string; readonly pid: number };

type Cleanup = () => Promise<void>;

/**
 * The processes and the directory of one run. They are removed however the run ends, unless it is
 * killed with `kill -9`.
 */
export class Lab {
  readonly directory: string;
  readonly #started = new Set<Started>();
  readonly #cleanups: Cleanup[] = [];
  #closing: Promise<void> | null = null;

  constructor(parent: string | null) {
    this.directory = mkdtempSync(join(parent ?? tmpdir(), "nl-bench-"));
    for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const) {
      process.on(signal, () => {
        const end = (): never => process.exit(130);
        this.close().then(end, end);
      });
    }
  }

  /** Starts a process in its own session, with its output in `<name>.log`. */
  start(name: string, argv: readonly string[]): Started {
    const log = openSync(this.#logOf(name), "a", 0o600);
    const child = Bun.spawn([...argv], {
      cwd: this.directory,
      env: nodeEnvironment(process.env),
      detached: true,
      stdin: "ignore",
      stdout: log,
      stderr: log,
    });
    closeSync(log);
    child.unref();
    const started = { name, pid: child.pid };
    this.#started.add(started);
    return started;
  }

  /** Registers a cleanup that runs before the processes are stopped. */
  onClose(cleanup: Cleanup): void {
    this.#cleanups.push(cleanup);
  }

  isAlive({ pid }: Started): Promise<boolean> {
    return waitForExit(pid, 0).then((hasExited) => !hasExited);
  }

  /** Uses KILL by default, because benchmark data is discarded. */
  async stop(all: readonly Started[], signal: NodeJS.Signals = "SIGKILL"): Promise<void> {
    for (const { pid } of all) send(pid, signal);
    for (const started of all) {
      if (!(await waitForExit(started.pid, STOP_MILLIS))) send(started.pid, "SIGKILL");
      this.#started.delete(started);
    }
  }

  /** The last lines of a process's log, for error messages. */
  tailOf(name: string): string {
    return readFileSync(this.#logOf(name), "utf8")
      .trimEnd()
      .split("\n")
      .slice(-LOG_LINES)
      .join("\n");
  }

  close(): Promise<void> {
    this.#closing ??= this.#close();
    return this.#closing;
  }

  async #close(): Promise<void> {
    for (const cleanup of this.#cleanups.reverse()) await cleanup();
    await this.stop([...this.#started]);
    rmSync(this.directory, { recursive: true, force: true });
  }

  #logOf(name: string): string {
    return join(this.directory, `${name}.log`);
  }
}

function send(pid: number, signal: NodeJS.Signals): void {
  try {
    process.kill(pid, signal);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "ESRCH") throw error;
  }
}
