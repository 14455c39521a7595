import { type Generator, recentJob } from "./random-job-commands.ts";
import { fire, putLoad } from "./random-level-10-commands.ts";

const fireWithAnchor: Generator = (random, cluster) => {
  const command = fire(random, cluster);
  if (command?.kind !== "fire-schedule") return null;
  const unset = command.cause === "asked" && { previousResult: "" };
  return { ...command, ...unset, anchorId: recentJob(random, cluster) };
};

const putWithReminders: Generator = (random, cluster) => {
  const command = putLoad(random, cluster);
  if (command?.kind !== "put-schedule") return null;
  return { ...command, order: { ...command.order, remindMillis: 600_000 } };
};

/** What feature level 11 adds, each with its weight. Most of its rules are in `scenarios`. */
export const LEVEL_11_GENERATORS: readonly (readonly [number, Generator])[] = [
  [8, fireWithAnchor],
  [2, putWithReminders],
];
