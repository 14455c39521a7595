import { existsSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { z } from "zod";
import { err, ok, type Result } from "../../engine/lib/result.ts";
import { tryParseJson } from "../../engine/lib/try-parse-json.ts";
import { guardOf } from "./guards.ts";
import type { Part } from "./parts.ts";
import type { PartResult } from "./run-part.ts";

/** Committed, so that a release can be tested over several days and on several machines. */
export const RECORD_PATH = "tests/release-results.jsonl";

const ENTRY = z.object({
  name: z.string(),
  commit: z.string().regex(/^[0-9a-f]{40,64}$/),
  /** A hash of the part's command or list of files. */
  definition: z.string(),
  tally: z
    .object({ passed: z.int(), failed: z.int(), skipped: z.int() })
    .refine(({ passed, failed }) => passed > 0 || failed > 0),
  seconds: z.number(),
  skipped: z.array(z.string()).readonly(),
  /** After this failure, the part passed without a change. */
  isUnreliable: z.boolean().optional(),
});

type Entry = z.output<typeof ENTRY>;

/** The paths in which the last commit differs from this one. Null if git does not know it. */
export type ChangedSince = (commit: string) => readonly string[] | null;

export type Standing =
  | { readonly kind: "passed" | "blocked"; readonly summary: string; readonly result: PartResult }
  | { readonly kind: "due"; readonly summary: string };

/**
 * The last result of each part, with its commit: a line of JSON each.
 *
 * A pass counts until a path that the part guards changes. A failure counts until the part passes
 * after a change to code that it guards. For example, if the soak fails, and passes after only a
 * document was edited, then the soak is unreliable. No later pass can show that this has ended, so
 * it stays blocked until a commit deletes its line.
 */
export class ReleaseRecord {
  readonly #file: string;
  readonly #changedSince: ChangedSince;
  readonly #entries: Map<string, Entry>;

  private constructor(file: string, changedSince: ChangedSince, entries: readonly Entry[]) {
    this.#file = file;
    this.#changedSince = changedSince;
    this.#entries = new Map(entries.map((entry) => [entry.name, entry]));
  }

  /** A line that cannot be read may be a failure, so it is an error. */
  static open(file: string, changedSince: ChangedSince): Result<ReleaseRecord, string> {
    const lines = (existsSync(file) ? readFileSync(file, "utf8") : "").split("\n");
    const entries: Entry[] = [];
    for (const [at, line] of lines.entries()) {
      if (line === "") continue;
      const entry = ENTRY.safeParse(tryParseJson(line)).data;
      const where = `${RECORD_PATH}:${at + 1}`;
      if (entry === undefined) return err(`${where} is not a result: correct or delete the line`);
      if (entries.some(({ name }) => name === entry.name)) {
        return err(`${where} is a second result of ${entry.name}: delete the older line`);
      }
      entries.push(entry);
    }
    return ok(new ReleaseRecord(file, changedSince, entries));
  }

  standing(part: Part): Standing {
    const last = this.#entries.get(part.name);
    if (last === undefined) return due("has no result");
    const commit = last.commit.slice(0, 8);
    if (last.isUnreliable) return { kind: "blocked", summary: unreliable(last), result: last };
    if (last.tally.failed > 0) return due(`failed on ${commit}`);
    const passed = `passed on ${commit}`;
    const changed = this.#changes(last);
    if (changed === null) return due(`${passed}, which is not in this clone`);
    const guarded = changed.find(guardOf(part));
    if (guarded !== undefined) return due(`${passed}, but ${guarded} has changed`);
    // A part that guards everything also guards its definition.
    const isRedefined = part.guards !== undefined && last.definition !== definitionOf(part);
    if (isRedefined) return due(`${passed}, but was defined otherwise`);
    return { kind: "passed", summary: passed, result: last };
  }

  /** Stores a result of the last commit, unless the part was skipped. */
  add(commit: string, part: Part, { tally, seconds, skipped }: PartResult): void {
    if (tally.passed + tally.failed === 0) return;
    const { name } = part;
    const last = this.#entries.get(name);
    const passesAgain = last !== undefined && last.tally.failed > 0 && tally.failed === 0;
    const definition = definitionOf(part);
    this.#entries.set(
      name,
      passesAgain && !this.#mayBeFixed(part, last)
        ? { ...last, isUnreliable: true }
        : { name, commit, definition, tally, seconds: Math.round(seconds), skipped },
    );
    const lines = [...this.#entries.values()].map((one) => `${JSON.stringify(one)}\n`);
    writeFileSync(`${this.#file}.new`, lines.sort().join(""));
    renameSync(`${this.#file}.new`, this.#file);
  }

  #mayBeFixed(part: Part, failure: Entry): boolean {
    const isGuarded = guardOf(part);
    return (this.#changes(failure) ?? []).some((path) => isGuarded(path) && !path.endsWith(".md"));
  }

  #changes({ commit }: Entry): readonly string[] | null {
    return this.#changedSince(commit)?.filter((path) => path !== RECORD_PATH) ?? null;
  }
}

const due = (summary: string): Standing => ({ kind: "due", summary });

const definitionOf = (part: Part): string =>
  Bun.hash(JSON.stringify(part.kind === "files" ? part.paths() : part.words)).toString(16);

const unreliable = ({ commit }: Entry): string =>
  `failed on ${commit.slice(0, 8)} and then passed, but git shows no change to code that it guards: ` +
  `delete its line in ${RECORD_PATH}, in a commit that fixes or names the cause`;
