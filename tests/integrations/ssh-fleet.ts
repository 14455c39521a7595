import { appendFileSync, mkdirSync, writeFileSync } from "node:fs";
import { wasDeclined } from "../../engine/model/jobs/run-facts.ts";
import type { Lab } from "../cluster/harness/lab.ts";
import { Network } from "../cluster/harness/network.ts";
import { type Outcome, runNl } from "../cluster/harness/run-nl.ts";
import { until } from "../cluster/harness/until.ts";
import { toolPath } from "../support/requirements.ts";
import { createKey, type HostOptions, SshHost } from "./ssh-host.ts";

const ITEMS = Array.from({ length: 16 }, (_, item) => `${item}`);
const SCRIPT = 'sleep 3; echo "$0 $NL_ATTEMPT $NL_JOB_ID"';

/** An operator's machine, which has nl in the lab's directory, and hosts that it reaches by name. */
export class SshFleet {
  readonly network: Network;
  readonly publicKey: string;
  readonly #lab: Lab;
  readonly #options: { readonly env: Record<string, string>; readonly cwd: string };

  private constructor(lab: Lab, network: Network) {
    this.network = network;
    this.publicKey = createKey(lab.path("key"));
    this.#lab = lab;
    const env = { ...lab.env, PATH: `${lab.path("bin")}:${lab.env["PATH"]}` };
    this.#options = { env, cwd: lab.directory };
    mkdirSync(lab.path("bin"));
    // ssh ignores HOME when it searches for its configuration.
    const ssh = `#!/bin/sh\nexec ${toolPath("ssh")} -F ${lab.path("ssh_config")} "$@"\n`;
    writeFileSync(lab.path("bin/ssh"), ssh, { mode: 0o755 });
    this.configure(`BatchMode yes\nIdentitiesOnly yes\nIdentityFile ${lab.path("key")}
      StrictHostKeyChecking no\nUserKnownHostsFile /dev/null\nLogLevel ERROR`);
  }

  static async create(lab: Lab): Promise<SshFleet> {
    return new SshFleet(lab, await Network.create(lab));
  }

  /** A shell on the operator's machine, in which nl is `./nl`. */
  get shell() {
    return { ...this.#options, sh: this.network.hub.command("sh") };
  }

  configure(lines: string): void {
    appendFileSync(this.#lab.path("ssh_config"), `${lines}\n`);
  }

  async startHost(name: string, manager: HostOptions["manager"] = "systemd"): Promise<SshHost> {
    const machine = await this.network.addMachine();
    this.configure(`Host ${name}\nHostName ${machine.address}`);
    const { publicKey } = this;
    return SshHost.start(this.#lab, { name, machine, publicKey, manager });
  }

  run(...words: readonly string[]): Promise<Outcome> {
    return runNl(words, { ...this.#options, program: this.#command(), limitMillis: 1_200_000 });
  }

  /** Like `run`, but throws unless the command succeeds. */
  async nl(...words: readonly string[]): Promise<Outcome> {
    const outcome = await this.run(...words);
    if (outcome.code !== 0) throw new Error(`nl ${words.join(" ")}: ${outcome.stderr}`);
    return outcome;
  }

  spawn(...words: readonly string[]) {
    return Bun.spawn(this.#command(...words), { ...this.#options, stdin: "pipe", stderr: "pipe" });
  }

  /** Runs one map after another, until the returned function is called. That reports what went wrong. */
  async startMaps() {
    const stop = new AbortController();
    const finished = this.#runMaps(stop.signal);
    await until("items run", async () =>
      /^elements +[1-9]/m.test((await this.run("status")).stdout),
    );
    return () => {
      stop.abort();
      return finished;
    };
  }

  async #runMaps(stopped: AbortSignal): Promise<readonly unknown[]> {
    const faults: unknown[] = [];
    while (!stopped.aborted) {
      const map = this.spawn("map", "--max-parallel=4", "--", "sh", "-c", SCRIPT, "{}");
      // A map starts only at the end of its input.
      map.stdin.write(ITEMS.join("\n"));
      await map.stdin.end();
      const [stdout, stderr] = await Promise.all([map.stdout.text(), map.stderr.text()]);
      const rows = stdout
        .trim()
        .split("\n")
        .map((line) => line.split(" "));
      const isComplete = Bun.deepEquals(rows.map(([item]) => item).sort(), ITEMS.toSorted());
      if ((await map.exited) !== 0 || !isComplete) return [...faults, { stdout, stderr }];
      for (const [, attempt, id = ""] of rows) {
        if (attempt !== "1") faults.push(...(await this.#earlierStarts(id)));
      }
    }
    return faults;
  }

  /** A drained node declines the attempts that it has not started, which uses up their numbers. */
  async #earlierStarts(jobId: string): Promise<readonly unknown[]> {
    const { stdout } = await this.nl("inspect", jobId);
    const attempts: Parameters<typeof wasDeclined>[0][] = JSON.parse(stdout).attempts;
    return attempts.slice(0, -1).filter((attempt) => !wasDeclined(attempt));
  }

  #command(...words: readonly string[]): string[] {
    return this.network.hub.command(this.#lab.path("nl"), ...words);
  }
}
