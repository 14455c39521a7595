import { realpathSync } from "node:fs";
import { isAbsolute, relative, resolve } from "node:path";
import { orNull } from "../../engine/lib/result.ts";
import type { RunEffect } from "../../engine/records/schedule-record.ts";
import type { World } from "../cli/world.ts";

/**
 * A schedule that is added in `app/current` stores `app/releases/1`, and keeps running that release.
 * Storing `$PWD` instead would break `--shared`, which compares paths as text.
 */
export function linkEffects(
  schedule: string,
  directories: readonly string[],
  { PWD = "" }: World["env"],
): RunEffect[] {
  const cwd = realPath(".");
  if (cwd === null || !isAbsolute(PWD) || realPath(PWD) !== cwd) return [];
  return [...new Set(directories)].flatMap((stored) => {
    const typed = resolve(PWD, relative(cwd, stored));
    if (typed === stored || realPath(typed) !== stored) return [];
    const message =
      `schedule ${schedule} runs in ${stored}, even if the link in ${typed} changes; ` +
      `to follow the link, apply a file with here: ${typed}`;
    return { kind: "linked", schedule, instants: [], message };
  });
}

const realPath = (path: string): string | null => orNull(() => realpathSync(path));
