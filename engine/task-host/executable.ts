import { existsSync, readFileSync, type Stats, statSync } from "node:fs";
import { copyFile } from "node:fs/promises";
import { join } from "node:path";
import { orNull } from "../lib/result.ts";

/**
 * Where this program was installed when it started. An upgrade may since have put another build
 * there. Linux appends a suffix to the path of a replaced file.
 */
export const EXECUTABLE_PATH = process.execPath.replace(/ \(deleted\)$/, "");

const COPY_FILE = "runtime";

let copying: Promise<string> | null = null;

/** The file that a process runs. It stays readable after it has been replaced or deleted. */
export const runningExecutable = (pid = process.pid): string => `/proc/${pid}/exe`;

/** Whether a process runs another file than this one does. False if that is unknown. */
export const runsAnotherExecutable = (pid: number): boolean =>
  isSameFile(runningExecutable(pid), runningExecutable()) === false;

/** The variables that a process was started with. Null if it has exited or is another user's. */
export function readEnvironment(pid: number): Readonly<Record<string, string>> | null {
  const text = orNull(() => readFileSync(`/proc/${pid}/environ`, "utf8"));
  if (!text) return null;
  const pairs = text.split("\0").flatMap((entry) => {
    const at = entry.indexOf("=");
    return at < 1 ? [] : [[entry.slice(0, at), entry.slice(at + 1)]];
  });
  return Object.fromEntries(pairs);
}

/** A path that starts this very build, for as long as this process lives. */
export const ownExecutable = (): string =>
  isSameFile(EXECUTABLE_PATH, runningExecutable()) ? EXECUTABLE_PATH : runningExecutable();

/**
 * A build of nl that can be mounted as a script runtime; any build will do. A deleted file cannot be
 * mounted, so it is copied to `directory` if nothing has taken its path.
 */
export function mountableExecutable(directory: string): Promise<string> {
  if (existsSync(EXECUTABLE_PATH)) return Promise.resolve(EXECUTABLE_PATH);
  const copy = executableCopy(directory);
  copying ??= copyFile(runningExecutable(), copy).then(
    () => copy,
    (error: unknown) => {
      copying = null;
      throw error;
    },
  );
  return copying;
}

export const executableCopy = (directory: string): string => join(directory, COPY_FILE);

/** Null if a file is missing or belongs to another user's process. */
export function tryStat(path: string): Stats | null {
  return orNull(() => statSync(path));
}

function isSameFile(path: string, otherPath: string): boolean | null {
  const [one, other] = [tryStat(path), tryStat(otherPath)];
  return one === null || other === null ? null : one.dev === other.dev && one.ino === other.ino;
}
