import { mkdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { err, ok, type Result } from "../../lib/result.ts";
import { replaceFile } from "../../storage/small-files/replace-file.ts";

/** Each agent writes this at startup, because its host may predate the current configuration. */
export function writeHandoff(
  directory: string,
  name: string,
  content: object,
): Result<void, string> {
  const path = join(directory, name);
  try {
    mkdirSync(directory, { recursive: true, mode: 0o700 });
    replaceFile(path, JSON.stringify(content));
    return ok(undefined);
  } catch (error) {
    return err(String(error));
  }
}

/** Returns nothing if the file is unreadable. */
export function readHandoff<T extends object>(directory: string, name: string): Partial<T> {
  try {
    // The content is trusted: this program wrote it, in a private directory.
    return JSON.parse(readFileSync(join(directory, name), "utf8")) as Partial<T>;
  } catch {
    return {};
  }
}
