import { FFIType, ptr } from "bun:ffi";
import { constants } from "node:os";
import { openLibc } from "./open-libc.ts";

const SIG_DFL = 0;

const SYMBOLS = {
  execve: { args: [FFIType.ptr, FFIType.ptr, FFIType.ptr], returns: FFIType.i32 },
  signal: { args: [FFIType.i32, FFIType.u64], returns: FFIType.u64 },
  dup: { args: [FFIType.i32], returns: FFIType.i32 },
  dup2: { args: [FFIType.i32, FFIType.i32], returns: FFIType.i32 },
} as const;

/**
 * Replaces this process as a shell's `exec` would, and returns only on failure. `process.execve`
 * is not enough: it re-encodes arguments, closes the descriptor behind `<(command)`, and leaves
 * SIGPIPE ignored, so that a filter prints a write error when `head` has read enough.
 */
export function execProgram(
  path: string,
  argv: readonly Buffer[],
  env: Readonly<Record<string, string | undefined>>,
): void {
  const libc = openLibc(SYMBOLS);
  if (libc === null) return;
  for (const word of argv) {
    const [, descriptor] = /^\/(?:dev|proc\/self)\/fd\/(\d+)$/.exec(word.toString()) ?? [];
    // dup2 clears close-on-exec, which the runtime sets on inherited descriptors.
    if (descriptor !== undefined) libc.dup2(libc.dup(Number(descriptor)), Number(descriptor));
  }
  libc.signal(constants.signals.SIGPIPE, SIG_DFL);
  libc.signal(constants.signals.SIGXFSZ, SIG_DFL);
  const variables = Object.entries(env).map(([name, value]) => Buffer.from(`${name}=${value}`));
  libc.execve(Buffer.from(`${path}\0`), stringArray(argv), stringArray(variables));
}

/** A `char *[]` followed by its strings in one buffer, so that they stay alive together. */
function stringArray(strings: readonly Buffer[]): Buffer {
  let offset = (strings.length + 1) * 8;
  const array = Buffer.alloc(strings.reduce((bytes, one) => bytes + one.length + 1, offset));
  const address = ptr(array);
  for (const [index, string] of strings.entries()) {
    array.writeBigUInt64LE(BigInt(address + offset), index * 8);
    offset += string.copy(array, offset) + 1;
  }
  return array;
}
