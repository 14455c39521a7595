import { existsSync, mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";

/** A file in a task's directory, which records a fact for a host that adopts the task. */
type Mark = "input-is-whole" | "log-differs";

/** Ignores disk errors, which would otherwise crash the task host and every task. */
export function setMark(directory: string, mark: Mark): void {
  try {
    mkdirSync(directory, { recursive: true, mode: 0o700 });
    writeFileSync(join(directory, mark), "");
  } catch {
    // This host still knows the fact.
  }
}

export const hasMark = (directory: string, mark: Mark): boolean =>
  existsSync(join(directory, mark));
