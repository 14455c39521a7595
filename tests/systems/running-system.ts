import { $ } from "bun";
import { debianImage } from "./packages.ts";
import type { AccountName, System } from "./systems.ts";

export type Ran = { readonly exitCode: number; readonly output: string };

const DEBIAN_PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

/** First on the PATH. No sandbox contains it. */
export const OWN_PROGRAMS = "/srv/bin";

/** A started system. It is removed when this process ends, however that happens. */
export class RunningSystem {
  readonly #system: System;
  readonly #name = `nl-system-${crypto.randomUUID()}`;
  readonly #client: Bun.Subprocess<"pipe", "pipe", "inherit">;

  private constructor(system: System, words: readonly string[]) {
    this.#system = system;
    const run = ["docker", "run", "--rm", "--interactive", `--name=${this.#name}`];
    // Like the shell of `docker run -it`, process 1 reaps orphans while it waits for a child.
    this.#client = Bun.spawn([...run, ...words, "sh", "-c", "echo started; cat; exit"], {
      stdin: "pipe",
      stderr: "inherit",
    });
  }

  /** `options` are further options of `docker run`. */
  static async start(system: System, options: readonly string[]): Promise<RunningSystem> {
    const words = [...(await system.options()), ...options, await debianImage()];
    const running = new RunningSystem(system, words);
    await running.#client.stdout.getReader().read();
    const setup = ["docker", "exec", running.#name, "sh", "-ec", system.setup.join("\n")];
    const { exitCode, stderr } = await $`${setup}`.quiet().nothrow();
    if (exitCode === 0) return running;
    await running.stop();
    throw new Error(`cannot set up ${system.name}: ${stderr}`);
  }

  /** The command line that runs a script in the account's home directory. */
  shell(account: AccountName, script: string): string[] {
    const home = account === "root" ? "/root" : "/home/user";
    const path = `${OWN_PROGRAMS}:${this.#system.path ?? DEBIAN_PATH}`;
    const options = [`--user=${account}`, `--workdir=${home}`, `--env=PATH=${path}`];
    return ["docker", "exec", ...options, this.#name, "/bin/sh", "-ec", script];
  }

  /** After the timeout, returns the output so far with an exit code other than 0. */
  async run(account: AccountName, script: string, timeoutMillis: number): Promise<Ran> {
    const argv = this.shell(account, `exec 2>&1\n${script}`);
    const child = Bun.spawn(argv, { timeout: timeoutMillis, killSignal: "SIGKILL" });
    return { output: await child.stdout.text(), exitCode: await child.exited };
  }

  async stop(): Promise<void> {
    await this.#client.stdin.end();
    await this.#client.exited;
  }
}
