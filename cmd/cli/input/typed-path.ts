import { realpathSync } from "node:fs";
import { isAbsolute, resolve } from "node:path";
import { orNull } from "../../../engine/lib/result.ts";
import type { World } from "../world.ts";

export const realPath = (path: string): string | null => orNull(() => realpathSync(path));

/**
 * An absolute path with the links through which the shell has reached the working directory.
 * `$PWD` can be stale, and `..` after a link leads elsewhere, so both paths must have one target.
 */
export function typedPath({ PWD = "" }: World["env"], ...parts: readonly string[]): string {
  const plain = resolve(...parts);
  const typed = isAbsolute(PWD) ? resolve(PWD, ...parts) : plain;
  if (typed === plain) return plain;
  const target = realPath(plain);
  return target !== null && realPath(typed) === target ? typed : plain;
}
