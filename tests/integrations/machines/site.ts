import { appendFileSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import type { Lab } from "../../cluster/harness/lab.ts";
import { HUB_ADDRESS } from "../../cluster/harness/network.ts";
import { installBinary } from "../../cluster/harness/program.ts";
import { toolPath } from "../../support/requirements.ts";
import { SshFleet } from "../ssh-fleet.ts";
import type { HostOptions, SshHost } from "../ssh-host.ts";

/** The colleague's machine, which has no node and is never lost. */
export const LAPTOP = "laptop";

const CHAT_PORT = 8099;
/** Receives webhooks, on the colleague's machine. */
export const CHAT_HOST = `${HUB_ADDRESS}:${CHAT_PORT}`;

const CHAT_SERVER = `Bun.serve({ hostname: "${HUB_ADDRESS}", port: ${CHAT_PORT}, async fetch(request) {
  console.log(JSON.stringify(await request.json()));
  return new Response();
} })`;

type Typed = { readonly code: number; readonly stdout: string; readonly output: string };

/**
 * Machines on which the ordinary user ann has nl, and can log in to the others.
 * NL_TEST_TRANSCRIPT names a file for the commands and their output.
 */
export class Site {
  readonly #lab: Lab;
  readonly #fleet: SshFleet;
  readonly #hosts = new Map<string, SshHost>();

  private constructor(lab: Lab, fleet: SshFleet) {
    this.#lab = lab;
    this.#fleet = fleet;
  }

  static async create(
    lab: Lab,
    managers: Readonly<Record<string, HostOptions["manager"]>>,
  ): Promise<Site> {
    await installBinary(lab.path("nl"));
    const fleet = await SshFleet.create(lab);
    const site = new Site(lab, fleet);
    symlinkSync(lab.path("nl"), lab.path("bin/nl"));
    for (const [name, manager] of Object.entries(managers)) {
      const host = await fleet.startHost(name, manager);
      symlinkSync(lab.path("nl"), host.path("bin/nl"));
      host.run(`install -o ann -m 600 ${lab.path("key")} ${host.path("ann/key")}`);
      const ssh = `exec ${toolPath("ssh")} -i ~/key -F ${lab.path("ssh_config")} "$@"`;
      writeFileSync(host.path("bin/ssh"), `#!/bin/sh\n${ssh}\n`, { mode: 0o755 });
      site.#hosts.set(name, host);
    }
    site.serve(["--eval", CHAT_SERVER], lab.path("chat"));
    return site;
  }

  /** Runs a script on the colleague's machine until the lab is closed. */
  serve(words: readonly string[], outputFile: string): void {
    const command = this.#fleet.network.hub.command(process.execPath, ...words);
    Bun.spawn(command, { env: this.#lab.env, stdout: Bun.file(outputFile) }).unref();
  }

  /** The webhooks so far, as JSON. */
  get messages(): readonly string[] {
    return readFileSync(this.#lab.path("chat"), "utf8").split("\n").filter(Boolean);
  }

  host(name: string): SshHost {
    const found = this.#hosts.get(name);
    if (found === undefined) throw new Error(`no host ${name}`);
    return found;
  }

  /** Runs a command line, which may fail. It is not in the transcript. */
  async attempt(machine: string, line: string): Promise<Typed> {
    const { sh, ...options } = this.#fleet.shell;
    const words = machine === LAPTOP ? [line] : ['exec ssh "$@"', "ssh", `ann@${machine}`, line];
    const shell = Bun.spawn([...sh, "-c", ...words], {
      ...options,
      stdin: "ignore",
      stderr: "pipe",
    });
    const [stderr, stdout] = await Promise.all([shell.stderr.text(), shell.stdout.text()]);
    return { code: await shell.exited, stdout, output: stdout + stderr };
  }

  /** Throws unless the command line exits with `code`. */
  async type(machine: string, line: string, code = 0): Promise<Typed> {
    const typed = await this.attempt(machine, line);
    this.note(`${machine}$ ${line}\n${typed.output.trimEnd()}`);
    if (typed.code === code) return typed;
    throw new Error(`${machine}$ ${line}\n${typed.output}exit code ${typed.code}`);
  }

  /** Adds a line to the transcript. */
  note(text: string): void {
    const transcript = process.env["NL_TEST_TRANSCRIPT"];
    if (transcript) appendFileSync(transcript, `${text}\n`);
  }
}
