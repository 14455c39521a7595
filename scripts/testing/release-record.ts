import { appendFileSync, existsSync, mkdirSync, readFileSync } from "node:fs";
import { dirname } from "node:path";
import { orNull } from "../../engine/lib/result.ts";
import type { PartResult } from "./run-part.ts";

type Entry = PartResult & { readonly commit: string };

/** The parts of the release tier that have run, with their commits: a line of JSON each. */
export class ReleaseRecord {
  readonly #file: string;

  constructor(file: string) {
    this.#file = file;
  }

  add(commit: string, result: PartResult): void {
    mkdirSync(dirname(this.#file), { recursive: true });
    // The leading newline ends a line that an interrupted run left incomplete.
    appendFileSync(this.#file, `\n${JSON.stringify({ commit, ...result } satisfies Entry)}`);
  }

  /** The part's last result on this commit, if it passed. */
  passed(commit: string, name: string): PartResult | null {
    const last = (existsSync(this.#file) ? readFileSync(this.#file, "utf8") : "")
      .split("\n")
      .map((line) => orNull((): Entry => JSON.parse(line)))
      .findLast((entry) => entry?.commit === commit && entry.name === name);
    return last && last.tally.failed === 0 && last.tally.passed > 0 ? last : null;
  }
}
