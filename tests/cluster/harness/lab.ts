import { chmodSync, mkdirSync, mkdtempSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { BRIEF_RUNTIME } from "./brief-runtime.ts";
import { isAlive, processesNaming } from "./processes.ts";

/**
 * The temporary directory of one test file. No process started from it outlives the file: the
 * janitor ensures that, even if this process is killed.
 */
export class Lab {
  readonly directory: string;
  /** The runtime's settings for the processes of this lab. */
  readonly runtime: Readonly<Record<string, string>>;
  readonly #janitor: Bun.Subprocess<"pipe", "ignore", "inherit">;
  #isClosed = false;

  constructor({ runtime = BRIEF_RUNTIME } = {}) {
    this.runtime = runtime;
    this.directory = mkdtempSync(join(tmpdir(), "nl-lab-"));
    // Under root, plain tasks run as nobody and must be able to write here.
    chmodSync(this.directory, 0o777);
    mkdirSync(join(this.directory, "home"));
    const script = join(import.meta.dir, "janitor.ts");
    this.#janitor = Bun.spawn([process.execPath, script, this.directory], {
      stdin: "pipe",
      stdout: "ignore",
      stderr: "inherit",
      detached: true,
    });
  }

  path(...names: readonly string[]): string {
    return join(this.directory, ...names);
  }

  /**
   * A minimal environment that contains the lab's directory, by which the janitor finds a process.
   */
  get env(): Record<string, string> {
    this.requireOpen();
    return {
      ...this.runtime,
      PATH: process.env["PATH"] ?? "/usr/bin:/bin",
      HOME: this.path("home"),
      NL_SENDMAIL: "",
      LANG: "C.UTF-8",
      TERM: "xterm-256color",
    };
  }

  /** All live processes of this lab, except the janitor. */
  processes(): readonly number[] {
    return processesNaming(this.directory).filter(
      (pid) => pid !== this.#janitor.pid && isAlive(pid),
    );
  }

  /** A timed-out hook continues in the background, and must start nothing after the cleanup. */
  requireOpen(): void {
    if (this.#isClosed) throw new Error("the lab is closed");
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#janitor.stdin.end();
    await this.#janitor.exited;
  }
}
