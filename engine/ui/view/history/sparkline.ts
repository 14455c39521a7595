const LEVELS = [..."▁▂▃▄▅▆▇█"];

/** One cell of a sparkline whose scale runs from 0 to `highest`. */
export function sparkCell(value: number, highest: number): string {
  const level = highest > 0 ? Math.ceil((value / highest) * LEVELS.length) - 1 : 0;
  return LEVELS[Math.min(LEVELS.length - 1, Math.max(0, level))] ?? " ";
}
