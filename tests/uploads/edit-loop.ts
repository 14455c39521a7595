import { readFileSync, readlinkSync } from "node:fs";
import { join } from "node:path";
import { SeededRng } from "../../engine/raft/testing/chaos.ts";
import { randomDamage } from "./damage.ts";
import { type Entry, PROBE, Project } from "./project.ts";

export type Job = {
  readonly project: Project;
  readonly owner: "alice" | "bob";
  readonly script: string;
  /** As for a schedule, all files get the time of unpacking. */
  readonly isUndated: boolean;
};

export type LoopOptions = {
  readonly seed: number;
  readonly directory: string;
  readonly probe: string;
  readonly largeBytes: number;
  readonly isUndated?: boolean;
  /** Without a sandbox, the directory is private. */
  readonly rootMode?: string;
  /** Uploads the project, runs the script in one or more jobs, and returns their output. */
  readonly run: (job: Job) => Promise<string>;
};

/** The clock of a file system lags by up to a tick. */
const TICK_MILLIS = 10;
/** Each listing begins with the directory itself. */
const SEPARATOR = /\0(?=\.\t)/;
const NOW = "time of unpacking";
const UNMARKED = "own 1, flags 0, attributes 0";

/** Edits a project and runs jobs that damage it. It knows only the directory and what jobs print. */
export class EditLoop {
  readonly random: SeededRng;
  readonly #options: LoopOptions;
  readonly #project: Project;
  /** By the inode and birth time of each entry that a job has seen. */
  readonly #owners = new Map<string, string>();
  readonly #history: string[] = [];

  constructor(options: LoopOptions) {
    this.#options = options;
    this.random = new SeededRng(options.seed);
    this.#project = new Project(options.directory, this.random, options);
  }

  /** Throws unless the job sees exactly its upload. Returns whether it got an earlier job's file. */
  async round(owner: Job["owner"] = "alice"): Promise<boolean> {
    for (let left = this.random.below(3); left > 0; left--) this.#project.edit();
    return await this.check(owner, randomDamage(this.random, this.#project.entries()));
  }

  /** As `round`, without an edit and with the given damage. */
  async check(owner: Job["owner"] = "alice", damage = ""): Promise<boolean> {
    const { run, isUndated = false, rootMode = "755" } = this.#options;
    const project = this.#project;
    const script = `./${PROBE} list . || exit\nexec >/dev/null 2>&1\n${damage}\ntrue`;
    const expected = new Set(project.entries().map((entry) => this.#describe(entry)));
    expected.add([".", `40${rootMode}`, "", UNMARKED, NOW, NOW].join(" | "));
    const startedAt = Date.now();
    const output = await run({ project, owner, script, isUndated });
    const listings = output.split(SEPARATOR).map((one) => parseListing(one, startedAt));
    const identified = listings.flat().filter(({ identity }) => !identity.endsWith(" 0.0"));
    const reused = identified.filter(({ identity }) => this.#owners.has(identity));
    const foreign = reused.filter(({ identity }) => this.#owners.get(identity) !== owner);
    for (const listing of listings) {
      const lines = new Set(listing.map(({ line }) => line));
      this.#requireNone([
        ...[...expected.difference(lines)].map((line) => `missing: ${line}`),
        ...[...lines.difference(expected)].map((line) => `unexpected: ${line}`),
      ]);
    }
    this.#requireNone(foreign.map(({ line }) => `from another user: ${line}`));
    for (const { identity } of identified) this.#owners.set(identity, owner);
    this.#history.push(`# job ${this.#history.length + 1} of ${owner}\n${damage}`);
    return reused.length > 0;
  }

  #requireNone(problems: readonly string[]): void {
    if (problems.length === 0) return;
    const title = `seed ${this.#options.seed}, job ${this.#history.length + 1}: /work is not the upload`;
    throw new Error([title, ...problems, "after:", ...this.#history.slice(-2)].join("\n"));
  }

  #describe({ name, stats }: Entry): string {
    const path = join(this.#project.path, name);
    const line = (mode: string, content: string, time: string | number = NOW): string =>
      [`./${name}`, mode, content, UNMARKED, time, time].join(" | ");
    if (stats.isDirectory()) return line("40755", "");
    if (stats.isSymbolicLink()) return line("120777", readlinkSync(path));
    return line(
      stats.mode & 0o100 ? "100755" : "100644",
      `${stats.size} bytes, sum ${Bun.hash.adler32(readFileSync(path))}, 1 names`,
      this.#options.isUndated ? NOW : stats.mtimeMs,
    );
  }
}

/** The probe is left out, because starting it reads it. */
function parseListing(output: string, startedAt: number) {
  const timeOf = (text = ""): string => {
    const lagMillis = text.endsWith("000") ? 1000 + TICK_MILLIS : TICK_MILLIS;
    return Number(text) >= startedAt - lagMillis && Number(text) <= Date.now() ? NOW : text;
  };
  const records = output.split("\0").map((record) => record.split("\t"));
  return records
    .filter(([path]) => path !== "" && path !== `./${PROBE}`)
    .map(([path, mode, content, marks, modified, accessed, identity = ""]) => ({
      line: [path, mode, content, marks, timeOf(modified), timeOf(accessed)].join(" | "),
      identity,
    }));
}
