import { type NlFailure, nlFailure } from "./nl-failure.ts";

/** A description and a hint for each system error code. */
const MEANINGS: Readonly<Record<string, readonly [what: string, hint: string]>> = {
  EACCES: ["permission denied", "check its owner and permissions, or use another path"],
  EPERM: ["operation not permitted", "check its owner and permissions, or use another path"],
  EROFS: ["the file system is read-only", "use another path"],
  ENOSPC: ["no space left on device", "free disk space, then try again"],
  EDQUOT: ["disk quota exceeded", "free disk space, then try again"],
  EFBIG: ["the file is too large", "raise the limit (ulimit -f), or use another file system"],
  ENOTDIR: ["a component of the path is not a directory", "use another path"],
  EISDIR: ["it is a directory", "specify a file"],
  EEXIST: ["it already exists", "use another path"],
  ENOENT: ["it does not exist", "check the path"],
  ELOOP: ["too many symbolic links", "check the path"],
  ENAMETOOLONG: ["the name is too long", "use a shorter name"],
  EMFILE: ["too many open files", "raise the limit: ulimit -n"],
  ENFILE: ["too many open files on this machine", "stop the processes that hold them"],
  ENOMEM: ["not enough memory", "free memory, then try again"],
  EAGAIN: ["too many processes", "raise the limit: ulimit -u"],
  EBADF: ["the file descriptor is not open for this use", "check the redirections of the command"],
  EIO: ["input/output error", "check the disk before you continue"],
};

/** A short description of a system error. */
export function describeSystemError(cause: unknown): string {
  const { code = "" } = cause as NodeJS.ErrnoException;
  return MEANINGS[code]?.[0] ?? (code === "" ? String(cause) : code);
}

/** Converts a known system error to an `NlFailure`; returns null for anything else. */
export function fsFailure(cause: unknown): NlFailure | null {
  if (!(cause instanceof Error)) return null;
  const {
    code = "",
    path,
    dest,
    syscall = "",
  } = cause as NodeJS.ErrnoException & {
    readonly dest?: string;
  };
  const meaning = MEANINGS[code];
  if (meaning === undefined) return null;
  const [what, hint] = meaning;
  const where = dest ?? path;
  const subject = where === undefined ? syscall : where;
  return nlFailure("refused", `${subject}: ${what} (${code})`, hint);
}

/** The failure for an input file that the user has named. */
export const unreadableInput = (file: string, why: string): NlFailure =>
  nlFailure("invalid_argument", `cannot read ${file}: ${why}`, "check the path");
