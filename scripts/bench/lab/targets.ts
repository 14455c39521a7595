import { table } from "./statistics.ts";

/** A measurement and the limit that it must keep. */
export type TargetResult = {
  readonly name: string;
  readonly value: string;
  readonly target: string;
  readonly holds: boolean;
};

export function targetTable(results: readonly TargetResult[]): string {
  const rows = results.map(({ name, value, target, holds }) => [
    name,
    value,
    target,
    holds ? "yes" : "NO",
  ]);
  return table([["", "measured", "target", "holds"], ...rows]);
}

/** Prints the table, and fails the run unless every target holds. */
export function requireTargets(results: readonly TargetResult[]): void {
  console.log(`\n${targetTable(results)}`);
  const missed = results.filter(({ holds }) => !holds).map(({ name }) => name);
  if (missed.length > 0) throw new Error(`missed targets: ${missed.join("; ")}`);
}
