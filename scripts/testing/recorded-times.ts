import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { ROOT } from "./repository.ts";

/** A row of tests/times.tsv: a part, or a test file in the form of one tier. */
export type RecordedTime = {
  readonly name: string;
  readonly tier: string;
  readonly cpuSeconds: number;
  readonly elapsedSeconds: number;
};

const FILE = join(ROOT, "tests/times.tsv");
const HEADER = "name\ttier\tcpu_seconds\telapsed_seconds";

export function readRecordedTimes(): readonly RecordedTime[] {
  return readFileSync(FILE, "utf8")
    .split("\n")
    .slice(1, -1)
    .map((line) => {
      const [name = "", tier = "", cpu, elapsed] = line.split("\t");
      return { name, tier, cpuSeconds: Number(cpu), elapsedSeconds: Number(elapsed) };
    });
}

/** Replaces the rows that were measured again, and removes those of deleted files. */
export function recordTimes(measured: readonly RecordedTime[]): void {
  const lines = new Map(
    [...readRecordedTimes(), ...measured]
      .filter(({ name }) => !name.includes("/") || existsSync(join(ROOT, name)))
      .map(({ name, tier, cpuSeconds, elapsedSeconds }) => [
        `${name}\t${tier}`,
        [name, tier, cpuSeconds.toFixed(1), elapsedSeconds.toFixed(1)].join("\t"),
      ]),
  );
  writeFileSync(FILE, [HEADER, ...[...lines.values()].sort(), ""].join("\n"));
}
