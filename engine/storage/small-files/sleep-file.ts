import { join } from "node:path";
import { succeeds } from "../../lib/result.ts";
import type { Sleep, SleepStore } from "../../platform/clock.ts";
import { replaceFile } from "./replace-file.ts";
import { tryReadFile } from "./try-read-file.ts";

/** Stores one line for each sleep in the node's directory. */
export function sleepFile(directory: string): SleepStore {
  const path = join(directory, "sleeps");
  return {
    read: () =>
      [...(tryReadFile(path) ?? "").matchAll(/^(\d+) (\d+)\n/gm)].map(([, from, until]) => ({
        fromMillis: Number(from),
        untilMillis: Number(until),
      })),
    write: (sleeps) => {
      // The disk is full. The next write includes this sleep.
      succeeds(() => replaceFile(path, sleeps.map(formatLine).join("")));
    },
  };
}

const formatLine = ({ fromMillis, untilMillis }: Sleep): string =>
  `${Math.floor(fromMillis)} ${Math.ceil(untilMillis)}\n`;
