import { mkdirSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { err, ok, type Result } from "../../lib/result.ts";
import { replaceFile } from "../../storage/small-files/replace-file.ts";

type Parsed = { readonly version: string; readonly content: object };

/** By path. A host needs its settings several times for each task. */
const parsed = new Map<string, Parsed>();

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

/** Returns nothing if the file is unreadable, and the same object while it is unchanged. */
export function readHandoff<T extends object>(directory: string, name: string): Partial<T> {
  const path = `${directory}/${name}`;
  try {
    const { ino, size, ctimeMs } = statSync(path);
    const version = `${ino} ${size} ${ctimeMs}`;
    // The content is trusted: this program wrote it, in a private directory.
    if (parsed.get(path)?.version !== version)
      parsed.set(path, { version, content: JSON.parse(readFileSync(path, "utf8")) });
    return parsed.get(path)?.content as Partial<T>;
  } catch {
    return {};
  }
}
