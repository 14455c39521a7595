import { fstatSync } from "node:fs";
import { tryReadFile } from "../../../engine/storage/small-files/try-read-file.ts";

/**
 * Whether `fd` is a non-empty regular file of which nothing has been read. It reads nothing itself,
 * because a `while read` loop shares the offset. False on a system that does not show the offset.
 */
export function isUnreadFile(fd: number): boolean {
  if (!/^pos:\s+0$/m.test(tryReadFile(`/proc/self/fdinfo/${fd}`) ?? "")) return false;
  const stats = fstatSync(fd);
  return stats.isFile() && stats.size > 0;
}
