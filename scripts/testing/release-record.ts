import { existsSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { basename } from "node:path";
import { z } from "zod";
import { err, ok, type Result } from "../../engine/lib/result.ts";
import { tryParseJson } from "../../engine/lib/text/try-parse-json.ts";
import { mayFix, repetitionOf } from "./guards.ts";
import type { Part } from "./parts.ts";
import type { PartResult } from "./run-part.ts";

/** The committed results, with which a clone starts. Some can be of an earlier version. */
export const RECORD_PATH = "tests/release-results.jsonl";
/** The results so far. Git ignores them, so that a release needs only one commit for its results. */
export const PENDING_PATH = "dist/test-results/release-results.jsonl";

const ENTRY = z.object({
  name: z.string(),
  commit: z.string().regex(/^[0-9a-f]{40,64}$/),
  /** A hash of the part's command. It does not count for a part of files. */
  definition: z.string(),
  tally: z
    .object({ passed: z.int(), failed: z.int(), skipped: z.int() })
    .refine(({ passed, failed }) => passed > 0 || failed > 0),
  /** Of the last pass of the whole part, because a failure can end early or hang. */
  seconds: z.number().nullable(),
  skipped: z.array(z.string()).readonly(),
  /** After this failure, the part passed without a change. */
  isUnreliable: z.boolean().optional(),
});

type Entry = z.output<typeof ENTRY>;

/** What git knows. Each function returns null for a commit that is not in the clone. */
export type History = {
  /** The paths in which the working tree differs from the commit. */
  readonly changedSince: (commit: string) => readonly string[] | null;
  /** The version of a commit, or with null of the working tree. */
  readonly versionAt: (commit: string | null) => string | null;
};

export type Standing =
  | { readonly kind: "passed" | "blocked"; readonly summary: string; readonly result: PartResult }
  /** `part` is what must run, which may be only some of the files. */
  | { readonly kind: "due"; readonly summary: string; readonly part: Part };

/**
 * The last result of each part, with its commit: a line of JSON each.
 *
 * A pass counts for the version of its commit, until a path that the part guards changes. A failure
 * counts until the part passes after a change to the program or to its test code. For example, if
 * the soak fails, and passes after only a document was edited, then the soak is unreliable. No
 * later pass can show that this has ended, so it stays blocked until its line is deleted.
 */
export class ReleaseRecord {
  readonly #file: string;
  readonly #history: History;
  readonly #entries: Map<string, Entry>;

  private constructor(file: string, history: History, entries: readonly Entry[]) {
    this.#file = file;
    this.#history = history;
    this.#entries = new Map(entries.map((entry) => [entry.name, entry]));
  }

  /** A line that cannot be read may be a failure, so it is an error. */
  static open(file: string, history: History): Result<ReleaseRecord, string> {
    const lines = (existsSync(file) ? readFileSync(file, "utf8") : "").split("\n");
    const entries: Entry[] = [];
    for (const [at, line] of lines.entries()) {
      if (line === "") continue;
      const entry = ENTRY.safeParse(tryParseJson(line)).data;
      const where = `${file}:${at + 1}`;
      if (entry === undefined) return err(`${where} is not a result: correct or delete the line`);
      if (entries.some(({ name }) => name === entry.name)) {
        return err(`${where} is a second result of ${entry.name}: delete the older line`);
      }
      entries.push(entry);
    }
    return ok(new ReleaseRecord(file, history, entries));
  }

  standing(part: Part): Standing {
    const due = (summary: string): Standing => ({ kind: "due", summary, part });
    const last = this.#entries.get(part.name);
    if (last === undefined) return due("has no result");
    const commit = last.commit.slice(0, 8);
    const result = { ...last, seconds: last.seconds ?? 0 };
    if (last.isUnreliable) return { kind: "blocked", summary: unreliable(last), result };
    if (last.tally.failed > 0) return due(`failed on ${commit}`);
    const passed = `passed on ${commit}`;
    const changed = this.#changes(last);
    const version = this.#history.versionAt(last.commit);
    if (changed === null || version === null) return due(`${passed}, which is not in this clone`);
    if (version !== this.#history.versionAt(null)) return due(`${passed}, but for ${version}`);
    const isRedefined = part.kind === "script" && last.definition !== definitionOf(part);
    // A part that guards everything also guards its command.
    if (isRedefined && part.guards !== undefined) return due(`${passed}, but with another command`);
    const repetition = repetitionOf(part, changed);
    if (repetition === null) return { kind: "passed", summary: passed, result };
    const summary = `${passed}, but ${repetition.cause} has changed${filesOf(repetition.part)}`;
    return { kind: "due", summary, part: repetition.part };
  }

  /** The time of the part's last whole pass, of any version. Null if it has never passed. */
  secondsOf(part: Part): number | null {
    return this.#entries.get(part.name)?.seconds ?? null;
  }

  /** Stores a result of the last commit, unless the part was skipped. */
  add(commit: string, part: Part, result: PartResult): void {
    const entry = this.#entryAfter(commit, part, result);
    if (entry === null) return;
    this.#entries.set(part.name, entry);
    const lines = [...this.#entries.values()].map((one) => `${JSON.stringify(one)}\n`);
    writeFileSync(`${this.#file}.new`, lines.sort().join(""));
    renameSync(`${this.#file}.new`, this.#file);
  }

  /** For a run outside a release, whose pass proves less. Returns whether the result was stored. */
  addFailure(commit: string, part: Part, result: PartResult): boolean {
    const counts = result.tally.failed > 0 && !result.lacksTools;
    if (counts) this.add(commit, part, result);
    return counts;
  }

  #entryAfter(commit: string, part: Part, { tally, seconds, skipped }: PartResult): Entry | null {
    if (tally.passed + tally.failed === 0) return null;
    const last = this.#entries.get(part.name);
    const entry = { name: part.name, commit, definition: definitionOf(part), tally };
    if (tally.failed > 0) return { ...entry, seconds: this.secondsOf(part), skipped };
    if (part.kind === "files" && part.isPartial) {
      // Another run may have failed in the meantime.
      if (last === undefined || last.tally.failed > 0) return null;
      return { ...last, commit, skipped: [...new Set([...last.skipped, ...skipped])] };
    }
    if (last !== undefined && last.tally.failed > 0 && !this.#mayBeFixed(part, last)) {
      return { ...last, isUnreliable: true };
    }
    return { ...entry, seconds: Math.round(seconds), skipped };
  }

  #mayBeFixed(part: Part, failure: Entry): boolean {
    return (this.#changes(failure) ?? []).some((path) => mayFix(part, path));
  }

  #changes({ commit }: Entry): readonly string[] | null {
    return this.#history.changedSince(commit)?.filter((path) => path !== RECORD_PATH) ?? null;
  }
}

function filesOf(part: Part): string {
  if (part.kind !== "files" || !part.isPartial) return "";
  const names = part.paths().map((path) => basename(path, ".test.ts"));
  return `; only these files are due: ${names.join(", ")}`;
}

const definitionOf = (part: Part): string =>
  Bun.hash(JSON.stringify(part.kind === "files" ? part.paths() : part.words)).toString(16);

const unreliable = ({ commit }: Entry): string =>
  `failed on ${commit.slice(0, 8)} and then passed, but git shows no change to the program or its tests: ` +
  `fix the cause or name it in a commit, and delete its line in ${PENDING_PATH}`;
