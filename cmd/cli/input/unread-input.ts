import { FFIType } from "bun:ffi";
import { fstatSync } from "node:fs";
import { orNull } from "../../../engine/lib/result.ts";
import { tryReadFile } from "../../../engine/storage/small-files/try-read-file.ts";
import { openLibc } from "../process/open-libc.ts";

const [POLLIN, POLLHUP, MSG_PEEK] = [1, 16, 2];

/**
 * Whether `fd` is a pipe or file that has data, or can still get some. It reads nothing itself,
 * because the other commands of a script share the input.
 */
export function hasUnreadInput(fd: number): boolean {
  const stats = orNull(() => fstatSync(fd));
  if (stats?.isFile()) {
    const position = /^pos:\s+(\d+)$/m.exec(tryReadFile(`/proc/self/fdinfo/${fd}`) ?? "")?.[1];
    return stats.size > Number(position ?? 0);
  }
  return stats !== null && (stats.isFIFO() || stats.isSocket()) && !hasEnded(fd);
}

/** Whether a pipe is empty, and has no writer. */
function hasEnded(fd: number): boolean {
  const libc = openLibc({
    poll: { args: [FFIType.ptr, FFIType.u64, FFIType.i32], returns: FFIType.i32 },
    recv: { args: [FFIType.i32, FFIType.ptr, FFIType.u64, FFIType.i32], returns: FFIType.i64 },
  });
  // A `struct pollfd`: the descriptor, the requested events and the returned ones.
  const request = new Int16Array([fd, 0, POLLIN, 0]);
  libc?.poll(request, 1, 0);
  const events = request[3] ?? 0;
  if ((events & POLLIN) === 0) return (events & POLLHUP) !== 0;
  // Node.js connects its children by sockets, whose end counts as readable. For a pipe, this fails.
  return Number(libc?.recv(fd, new Uint8Array(1), 1, MSG_PEEK)) === 0;
}
