import { isOwnLine } from "../dev-cluster/at-boot/cron-line.ts";
import type { Adoption } from "./adoption.ts";
import type { ListedLine } from "./confirm.ts";
import type { CrontabText } from "./crontab-text.ts";
import { type EntryLine, entryLines, type Surroundings } from "./entry-lines.ts";
import { type NamedLines, nameLines, newNames } from "./line-names.ts";

export type MovePlan = {
  /** The lines that have a prefix already. */
  readonly adopted: NamedLines;
  /** Those that get one. */
  readonly moving: NamedLines;
  readonly staying: readonly ListedLine[];
};

type Known = {
  readonly measurement: Surroundings;
  readonly lines: Adoption["lines"];
  readonly foreign: ReadonlySet<string>;
};

export function planMove(text: CrontabText, known: Known): MovePlan {
  const lines = entryLines(text, known.measurement).filter((line) => !isOwnLine(line.text));
  const adopted = nameLines(lines, known.lines, known.foreign);
  const movable: EntryLine[] = [];
  const staying: ListedLine[] = [];
  for (const line of lines.filter(({ prefix }) => prefix === null)) {
    const fields = line.translate();
    if (fields.ok) movable.push(line);
    else staying.push({ text: line.text, remark: fields.error });
  }
  const taken = [
    ...known.foreign,
    ...adopted.keys(),
    ...lines.flatMap(({ prefix }) => prefix ?? []),
  ];
  return { adopted, moving: newNames(movable, taken), staying };
}
