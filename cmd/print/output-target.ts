import { dlopen, FFIType } from "bun:ffi";
import { fstatSync, ftruncateSync, readFileSync } from "node:fs";

/** Where the output of a job is passed on to: stdout or stderr of this process. */
export type OutputTarget = {
  /** Resolves once the bytes are written: a slow reader holds up nothing else of this process. */
  readonly write: (bytes: Uint8Array) => Promise<void>;
  /** Takes back all that was written since the target was opened: false where that cannot be. */
  readonly cutBack: () => boolean;
};

const O_APPEND = 0o2000;
const SEEK_SET = 0;

/** A regular file is cut back to where it ended, and written on from there, by whoever shares it. */
export function positionInFile(fd: number): () => boolean {
  const stats = fstatSync(fd);
  // What goes to /dev/null is not there to be taken back.
  if (stats.isCharacterDevice()) return () => true;
  if (!stats.isFile()) return () => false;
  const info = readFileSync(`/proc/self/fdinfo/${fd}`, "utf8");
  const isAppending = (Number.parseInt(fieldOf(info, "flags"), 8) & O_APPEND) !== 0;
  const start = isAppending ? stats.size : Number(fieldOf(info, "pos"));
  return () => {
    ftruncateSync(fd, start);
    return isAppending || seek(fd, start);
  };
}

const fieldOf = (info: string, name: string): string =>
  new RegExp(`^${name}:\\s*(\\d+)$`, "m").exec(info)?.[1] ?? "0";

/** Bun offers no way to move the place that a descriptor shares with those it was inherited from. */
function seek(fd: number, position: number): boolean {
  const symbols = {
    lseek: { args: [FFIType.i32, FFIType.i64, FFIType.i32], returns: FFIType.i64 },
  } as const;
  for (const name of ["libc.so.6", "libc.musl-x86_64.so.1", "libc.musl-aarch64.so.1"]) {
    try {
      return Number(dlopen(name, symbols).symbols.lseek(fd, position, SEEK_SET)) === position;
    } catch {
      // Another C library: the next name.
    }
  }
  return false;
}
