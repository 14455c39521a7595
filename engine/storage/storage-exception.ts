import { SQLiteError } from "bun:sqlite";
import { firstError } from "../lib/first-error.ts";
import { err, ok, type Result } from "../lib/result.ts";
import { describeWriteError } from "../model/disk/low-disk-messages.ts";
import type { StorageError } from "../platform/log-store.ts";

/** Carries a `StorageError` to the enclosing `attempt`. Never escapes this directory. */
export class StorageException extends Error {
  readonly error: StorageError;

  constructor(kind: StorageError["kind"], detail: string) {
    super(detail);
    this.error = { kind, detail };
  }
}

/**
 * Runs `work` and converts I/O and SQLite errors into a value. Any other exception is a bug and is
 * rethrown. `operation` is the start of the error message.
 */
export function attempt<T>(operation: string, work: () => T): Result<T, StorageError> {
  try {
    return ok(work());
  } catch (thrown) {
    return err(toStorageError(operation, thrown));
  }
}

/** The asynchronous version of `attempt`. */
export async function attemptAsync<T>(
  operation: string,
  work: () => Promise<T>,
): Promise<Result<T, StorageError>> {
  try {
    return ok(await work());
  } catch (thrown) {
    return err(toStorageError(operation, thrown));
  }
}

/** Describes the failure more precisely than the enclosing `attempt`, which passes it on. */
export function naming<T>(operation: string, work: () => T): T {
  const result = attempt(operation, work);
  if (result.ok) return result.value;
  throw new StorageException(result.error.kind, result.error.detail);
}

export function toStorageError(operation: string, caught: unknown): StorageError {
  const thrown = firstError(caught);
  if (thrown instanceof StorageException) return thrown.error;
  if (thrown instanceof SQLiteError) {
    const kind = kindOfSqlite(thrown.code ?? "");
    return { kind, detail: sentence(operation, thrown, ADVICE[kind]) };
  }
  if (isSystemError(thrown)) {
    const { code } = thrown;
    const kind = kindOfSystem(code);
    return { kind, detail: sentence(operation, thrown, adviceOn(code) ?? ADVICE[kind]) };
  }
  throw thrown;
}

const FULL = ["ENOSPC", "EDQUOT"];
/** Usually caused by too many connections. The disk is healthy and usable once they close. */
const NO_FILES = ["EMFILE", "ENFILE"];
const FORBIDDEN = ["EACCES", "EPERM"];

function kindOfSystem(code: string): keyof typeof ADVICE {
  if (FORBIDDEN.includes(code)) return "foreign";
  return FULL.includes(code) || NO_FILES.includes(code) ? "full" : "io";
}

function adviceOn(code: string): string | null {
  return NO_FILES.includes(code) ? "raise the limit on open files: ulimit -n" : null;
}

/** Safe advice for the operator, appended to the message. */
const ADVICE = {
  io:
    "check the disk, its quota and the kernel log, then start the node again; no acknowledged " +
    "write is lost",
  full: "free space on the disk, then start the node again; no acknowledged write is lost",
  corrupt: "keep the directory; to see what can be recovered: nl cluster repair --dir DIR",
  foreign: "start the node as a user with read and write access to the directory",
  locked: "stop the other process that uses it first",
} as const;

/**
 * SQLite reports a corrupt schema page as SQLITE_ERROR ("no such table") and a duplicate key as
 * SQLITE_CONSTRAINT. Our statements are fixed, so both can only mean that the file changed.
 */
const CORRUPT = ["SQLITE_CORRUPT", "SQLITE_NOTADB", "SQLITE_FORMAT", "SQLITE_ERROR"];
const CORRUPT_OR_BUG = ["SQLITE_CONSTRAINT", "SQLITE_MISMATCH"];

function kindOfSqlite(code: string): keyof typeof ADVICE {
  const is = (names: readonly string[]): boolean => names.some((name) => code.startsWith(name));
  if (is(["SQLITE_FULL"])) return "full";
  if (is(["SQLITE_CANTOPEN", "SQLITE_PERM"])) return "foreign";
  if (is(["SQLITE_BUSY", "SQLITE_LOCKED"])) return "locked";
  // The exact code means read-only by header or open mode; an extended code means it was removed.
  if (is(CORRUPT) || is(CORRUPT_OR_BUG) || code === "SQLITE_READONLY") return "corrupt";
  return "io";
}

type SystemError = Error & { readonly code: string; readonly syscall: string };

const isSystemError = (thrown: unknown): thrown is SystemError =>
  thrown instanceof Error && "code" in thrown && "syscall" in thrown;

function sentence(
  operation: string,
  thrown: Error & { readonly code?: string | undefined },
  advice: string,
): string {
  return `${operation} failed: ${describeWriteError(thrown.message)} (${thrown.code ?? "no code"}); ${advice}`;
}
