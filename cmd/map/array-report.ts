import type { Job } from "../../engine/client/client.ts";
import { cleanLine } from "../../engine/lib/clean-text.ts";
import { formatClock, formatCount } from "../../engine/ui/view/format.ts";

/** More failures than this are only counted; `nl ps` lists them all. */
const LISTED_MAX = 100;
const ITEM_LENGTH_MAX = 200;

/** What went wrong with some elements: a count, and lines for the first of them. */
export class ElementProblems {
  count = 0;
  readonly #lines: { readonly index: number; readonly text: string }[] = [];

  add({ arrayIndex: index, arrayItem, array }: Job, problem: string): void {
    this.count += 1;
    if (this.#lines.length === LISTED_MAX) return;
    const item = arrayItem === undefined ? "" : ` ${arrayItem.slice(0, ITEM_LENGTH_MAX) || '""'}`;
    this.#lines.push({ index, text: cleanLine(`  ${array}/${index}${item}: ${problem}`) });
  }

  toString(): string {
    const lines = this.#lines.toSorted((a, b) => a.index - b.index).map(({ text }) => `${text}\n`);
    const more = this.count - lines.length;
    return lines.join("") + (more > 0 ? `  and ${formatCount(more)} more\n` : "");
  }
}

export function describeFailure({ state, reason, exitCode, signal, detail }: Job): string {
  const cause =
    reason === "exit-code" ? `exit code ${exitCode}` : reason === "signal" ? signal : reason;
  return [cause || state, detail].filter(Boolean).join(": ");
}

export const finishedCount = ({ elements }: Job): number =>
  elements === undefined ? 0 : elements.completed + elements.failed + elements.cancelled;

/** "120/300, 2 failed, 41/s, 0:05 left". The rate is that of the elements seen to finish. */
export function progressText(array: Job, perSecond: number): string {
  const { total = 0, failed = 0 } = array.elements ?? {};
  const finished = finishedCount(array);
  const parts = [`${formatCount(finished)}/${formatCount(total)}`];
  if (failed > 0) parts.push(`${formatCount(failed)} failed`);
  if (perSecond > 0) {
    const rate = perSecond < 10 ? perSecond.toPrecision(2) : formatCount(Math.round(perSecond));
    const leftMillis = Math.ceil((total - finished) / perSecond) * 1_000;
    parts.push(`${rate}/s`, `${formatClock(leftMillis)} left`);
  }
  return parts.join(", ");
}
