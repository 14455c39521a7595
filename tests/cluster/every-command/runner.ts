import { expect } from "bun:test";
import { findCommand } from "../../../cmd/cli/find-command.ts";
import { orFail } from "../../../cmd/cli/nl-failure.ts";
import { SLURM_COMMANDS, type SlurmCommand } from "../../../cmd/cli/program-name.ts";
import { tree } from "../../../cmd/tree.ts";
import type { CallResult, Job } from "../../../engine/client/client.ts";
import type { GrpcClient } from "../../../engine/client/grpc-client.ts";
import type { Lab } from "../harness/lab.ts";
import type { LocalCluster } from "../harness/local-cluster.ts";
import { argvOf } from "../harness/processes.ts";
import { type Outcome, runNl } from "../harness/run-nl.ts";
import { until } from "../harness/until.ts";

/** A string is split at its spaces. */
type Words = string | readonly string[];

type Expected = RegExp | string;

type StepOptions = {
  readonly env?: Readonly<Record<string, string>>;
  readonly stdin?: string;
  /** Runs this link of `nl slurm link slurm` instead of nl. */
  readonly slurm?: SlurmCommand;
};

type Setting = {
  readonly lab: Lab;
  readonly cluster: LocalCluster;
  readonly binary: string;
};

export const ID: RegExp = /^[0-9a-z]{12}\n/;

const LEADER_CHANGED = /^code: (indefinite|transfer_failed)$/m;

/** Runs commands, and records those that had their expected result. */
export class Runner {
  /** As they are typed: `nl schedule ls`. */
  readonly verified: Set<string> = new Set();
  readonly lab: Lab;
  readonly cluster: LocalCluster;
  readonly binary: string;
  #client: GrpcClient | null = null;

  constructor({ lab, cluster, binary }: Setting) {
    this.lab = lab;
    this.cluster = cluster;
    this.binary = binary;
  }

  /** Reads the effects of commands, at a fraction of the cost of another process. */
  get client(): GrpcClient {
    this.#client ??= this.cluster.client();
    return this.#client;
  }

  /** Requires success, and that stdout followed by stderr matches. Returns the trimmed stdout. */
  async nl(typed: Words, expected: Expected, options: StepOptions = {}): Promise<string> {
    const words = split(typed);
    const outcome = await this.#run(words, options);
    const printed = `${outcome.stdout}${outcome.stderr}`;
    expect(outcome.code, `nl ${words.join(" ")}\n${printed}`).toBe(0);
    expect(printed, `nl ${words.join(" ")}`).toMatch(expected);
    await this.#record(options.slurm === undefined ? words : ["slurm", options.slurm]);
    return outcome.stdout.trim();
  }

  /**
   * Requires success, and then that `read` matches. If the leader changes during the command, its
   * outcome can be unknown (S11). It is then typed again unless it has had its effect.
   */
  async change(typed: Words, read: () => Promise<unknown>, expected: Expected): Promise<void> {
    const words = split(typed);
    const { code, stderr } = await until(`nl ${words.join(" ")} has a known outcome`, async () => {
      const outcome = await this.#run(words, {});
      if (!LEADER_CHANGED.test(outcome.stderr)) return outcome;
      expect(JSON.stringify(await read()), outcome.stderr).toMatch(expected);
      return { ...outcome, code: 0 };
    });
    expect(code, `nl ${words.join(" ")}\n${stderr}`).toBe(0);
    await until(`nl ${words.join(" ")} has its effect`, async () => {
      expect(JSON.stringify(await read())).toMatch(expected);
      return true;
    });
    await this.#record(words);
  }

  /** Like `change`, for a command that takes `name` out of a list. */
  async remove(typed: Words, name: string, list: () => CallResult<unknown>): Promise<void> {
    const isListed = async () => JSON.stringify(orFail(await list())).includes(name);
    await until(`${name} is listed`, isListed);
    await this.change(typed, isListed, "false");
  }

  /** Runs one of Slurm's commands that work only inside a batch job. */
  async inBatchJob(slurm: SlurmCommand, words: string, expected: Expected): Promise<void> {
    const stdin = `#!/bin/sh\n${this.lab.path("slurm", slurm)} ${words}\n`;
    await this.nl(`--wait --output ${slurm}.out`, "Submitted", { slurm: "sbatch", stdin });
    expect(await Bun.file(this.lab.path(`${slurm}.out`)).text()).toMatch(expected);
    await this.#record(["slurm", slurm]);
  }

  /** Starts a command that keeps running, and waits for its effect. The lab ends it. */
  async start(typed: Words, hasEffect: () => Promise<boolean>): Promise<void> {
    const words = split(typed);
    const log = Bun.file(this.lab.path(`${words[0]}.log`));
    const child = Bun.spawn([this.binary, ...words], {
      env: this.cluster.env,
      cwd: this.lab.directory,
      stdio: ["ignore", "ignore", log],
    });
    await until(`nl ${words.join(" ")} works`, () => child.exitCode !== null || hasEffect());
    expect(child.exitCode, await log.text()).toBeNull();
    await this.#record(words);
  }

  /** Runs a command in a terminal until it has drawn `expected`, and quits it with q. */
  async inTerminal(typed: Words, expected: string): Promise<void> {
    const words = split(typed);
    const drawn: Buffer[] = [];
    const child = Bun.spawn([this.binary, ...words], {
      env: this.cluster.env,
      terminal: { cols: 120, rows: 50, data: (_, bytes) => drawn.push(Buffer.from(bytes)) },
    });
    await until(`nl ${words.join(" ")} draws`, () => {
      expect(Bun.stripANSI(Buffer.concat(drawn).toString())).toContain(expected);
      return true;
    });
    child.terminal?.write("q");
    expect(await child.exited).toBe(0);
    child.terminal?.close();
    await this.#record(words);
  }

  /** Runs a job on a node, which is the work of the `nl task-host` that its agent has started. */
  async throughTaskHost(nodeId: string): Promise<void> {
    await this.nl(`run --require node=${nodeId} -- echo hello`, /^hello\n/);
    await this.#record(argvOf(this.cluster.taskHostPid(nodeId)).slice(1));
  }

  async job(id: string): Promise<Job | undefined> {
    return orFail(await this.client.getJob(id)).job;
  }

  async untilState(id: string, state: string): Promise<void> {
    await until(`job ${id} is ${state}`, async () => (await this.job(id))?.state === state);
  }

  /** A node authenticates with its own copy of the state, which can lag. */
  async untilApplied(): Promise<void> {
    const clients = this.cluster.addresses.map((address) => this.cluster.client([address]));
    const indexes = () =>
      Promise.all(clients.map(async (client) => orFail(await client.getStatus()).appliedIndex));
    const highest = Math.max(...(await indexes()));
    await until("all nodes have caught up", async () => Math.min(...(await indexes())) >= highest);
    for (const client of clients) client.close();
  }

  #run(words: readonly string[], { env, stdin = "", slurm }: StepOptions): Promise<Outcome> {
    return runNl(words, {
      program: [slurm === undefined ? this.binary : this.lab.path("slurm", slurm)],
      env: { ...this.cluster.env, ...env },
      cwd: this.lab.directory,
      stdin,
    });
  }

  async #record(words: readonly string[]): Promise<void> {
    const isSlurm = words[0] === "slurm" && SLURM_COMMANDS.some((name) => name === words[1]);
    const path = isSlurm ? ["nl", ...words.slice(0, 2)] : (await findCommand(tree, words)).path;
    this.verified.add(path.join(" "));
  }
}

const split = (typed: Words): readonly string[] =>
  typeof typed === "string" ? typed.split(" ") : typed;
