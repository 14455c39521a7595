import { err } from "../../engine/lib/result.ts";
import { isOwnLine } from "../up/at-boot/cron-line.ts";
import type { Adoption } from "./adoption.ts";
import type { ListedLine } from "./confirm.ts";
import type { CrontabText } from "./crontab-text.ts";
import { type EntryLine, entryLines, type Surroundings } from "./entry-lines.ts";
import { type NamedLines, nameLines, newNames } from "./line-names.ts";
import { commentedPrefixes } from "./prefix.ts";

export type MovePlan = {
  /** The lines that have a prefix already. */
  readonly adopted: NamedLines;
  /** Those that get one. */
  readonly moving: NamedLines;
  /** Those that lose theirs. `staying` lists them too. */
  readonly returning: NamedLines;
  readonly staying: readonly ListedLine[];
};

type Known = {
  readonly measurement: Surroundings;
  readonly lines: Adoption["lines"];
  readonly foreign: ReadonlySet<string>;
};

/** Such a line would stop with nl, just when it is needed. */
const WATCHES_NL = /(?:^|[\s/;&|(`])nl["']?\s(?:[^;&|]*\s)?(?:status|doctor|up|down)(?![\w.-])/;

export function planMove(text: CrontabText, known: Known): MovePlan {
  const lines = entryLines(text, known.measurement).filter((line) => !isOwnLine(line.text));
  const named = [...nameLines(lines, known.lines, known.foreign)];
  const adopted = new Map(named.filter(([, { obstacle }]) => obstacle === null));
  const returning = new Map(named.filter(([name]) => !adopted.has(name)));
  const movable: EntryLine[] = [];
  const staying = [...returning.values()].map(({ text, obstacle }) => ({
    text,
    remark: obstacle ?? "",
  }));
  for (const line of lines.filter(({ prefix }) => prefix === null)) {
    const fields = WATCHES_NL.test(line.command)
      ? err("it checks, starts or stops nl, so it must also run while nl is down")
      : line.translate();
    if (fields.ok) movable.push(line);
    else staying.push({ text: line.text, remark: fields.error });
  }
  const taken = [
    ...known.foreign,
    ...named.map(([name]) => name),
    ...lines.flatMap(({ prefix }) => prefix ?? []),
    ...commentedPrefixes(text),
  ];
  return { adopted, moving: newNames(movable, known.lines, taken), returning, staying };
}
