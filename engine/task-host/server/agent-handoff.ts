import { mkdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { err, ok, type Result } from "../../lib/result.ts";

/** Left by each agent when it starts: its host may be older than what holds now. */
export function writeHandoff(
  directory: string,
  name: string,
  content: object,
): Result<void, string> {
  const path = join(directory, name);
  try {
    mkdirSync(directory, { recursive: true, mode: 0o700 });
    writeFileSync(`${path}.new`, JSON.stringify(content), { mode: 0o600 });
    renameSync(`${path}.new`, path);
    return ok(undefined);
  } catch (error) {
    return err(String(error));
  }
}

/** Nothing where it cannot be read. */
export function readHandoff<T extends object>(directory: string, name: string): Partial<T> {
  try {
    // Written above, by this program, in a directory that is only its own.
    return JSON.parse(readFileSync(join(directory, name), "utf8")) as Partial<T>;
  } catch {
    return {};
  }
}
