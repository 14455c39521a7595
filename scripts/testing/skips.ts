import { existsSync, readFileSync, writeFileSync } from "node:fs";
import type { MissingRequirements } from "../../tests/support/requirements.ts";
import type { TestCase } from "./junit-report.ts";

/** Collects what one run skips, and keeps the list for `scripts/test skipped`. */
export class Skips {
  readonly #file: string;
  readonly #skipped: string[] = [];
  #missing: MissingRequirements = {};

  constructor(file: string) {
    this.#file = file;
  }

  addTests(cases: readonly TestCase[], missing: MissingRequirements): void {
    for (const { outcome, path, title } of cases) {
      if (outcome === "skipped") this.#skipped.push(`${path}: ${title}`);
    }
    this.#missing = missing;
  }

  addPart(name: string, reason: string): void {
    this.#skipped.push(`the part ${name}: ${reason}`);
  }

  /** Saves the list, and returns the line that refers to it. Null if nothing was skipped. */
  save(): string | null {
    const count = this.#skipped.length;
    const reasons = Object.entries(this.#missing).map(([name, why]) => `  ${name}: ${why}`);
    const hint = "To install the tools, run as root: scripts/bun scripts/install-test-tools.ts";
    const lines = [
      ...(count === 0 ? ["The last run skipped no test."] : this.#skipped.toSorted()),
      ...(reasons.length === 0 ? [] : ["", "This machine lacks:", ...reasons, hint]),
    ];
    writeFileSync(this.#file, `${lines.join("\n")}\n`);
    if (count === 0) return null;
    const tests = count === 1 ? "1 test" : `${count} tests`;
    return `! ${tests} cannot run on this machine; for the list, run: scripts/test skipped`;
  }

  /** The list of the last run. Null if there was none. */
  read(): string | null {
    return existsSync(this.#file) ? readFileSync(this.#file, "utf8") : null;
  }
}
