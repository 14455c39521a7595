import { appendFileSync, mkdirSync, writeFileSync } from "node:fs";
import type { Lab } from "../cluster/harness/lab.ts";
import { Network } from "../cluster/harness/network.ts";
import { type Outcome, runNl } from "../cluster/harness/run-nl.ts";
import { toolPath } from "../support/requirements.ts";
import { createKey, SshHost } from "./ssh-host.ts";

const ITEM_MILLIS = 1_000;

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

  configure(lines: string): void {
    appendFileSync(this.#lab.path("ssh_config"), `${lines}\n`);
  }

  async startHost(name: string): Promise<SshHost> {
    const machine = await this.network.addMachine();
    this.configure(`Host ${name}\nHostName ${machine.address}`);
    const { publicKey } = this;
    return SshHost.start(this.#lab, { name, machine, publicKey, manager: "systemd" });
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

  /** Feeds a map until the returned function is called. Each item prints itself and its attempt. */
  startMap() {
    const map = this.spawn("map", "--", "sh", "-c", 'sleep 1.5; echo "$0 $NL_ATTEMPT"', "{}");
    const ended = Promise.all([map.stdout.text(), map.stderr.text(), map.exited]);
    let count = 0;
    const feeder = setInterval(() => void map.stdin.write(`${count++}\n`), ITEM_MILLIS).unref();
    return async () => {
      clearInterval(feeder);
      await map.stdin.end();
      const [stdout, stderr, code] = await ended;
      const expected = Array.from({ length: count }, (_, item) => `${item} 1`).sort();
      return { code, stderr, expected, lines: stdout.trim().split("\n").sort() };
    };
  }

  #command(...words: readonly string[]): string[] {
    return this.network.hub.command(this.#lab.path("nl"), ...words);
  }
}
