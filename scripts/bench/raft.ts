import { batchFigures } from "./batch-sizes.ts";
import { catchUpFigures } from "./catch-up.ts";
import type { Lab } from "./lab/lab.ts";
import { table } from "./lab/statistics.ts";
import { type BenchOptions, isSelected } from "./options.ts";

/** One line of the table. */
export type Figure = { readonly name: string; readonly value: string; readonly note: string };

const PARTS = [
  ["batches", batchFigures],
  ["catch-up", catchUpFigures],
] as const;

/** Benchmarks of replication and the log, without a comparison to another system. */
export async function benchRaft(lab: Lab, options: BenchOptions): Promise<void> {
  const figures: Figure[] = [];
  for (const [name, measure] of PARTS) {
    if (!isSelected(options, name)) continue;
    const measured = await measure(lab, options);
    for (const figure of measured) {
      console.error(`  ${figure.name}: ${figure.value} (${figure.note})`);
    }
    figures.push(...measured);
  }
  const rows = figures.map(({ name, value, note }) => [name, value, note]);
  console.log(`\n${table([["figure", "value", ""], ...rows])}`);
}
