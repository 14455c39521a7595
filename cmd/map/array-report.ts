import type { Job } from "../../engine/client/client.ts";
import { finishedCount } from "../../engine/model/jobs/element-pace.ts";
import { formatClock, formatCount } from "../../engine/ui/view/format.ts";
import { jobLabel } from "../jobs/notes/note-printer.ts";
import { displayLine } from "../print/display-line.ts";

/** More failures than this are only counted; `nl ps` lists them all. */
const LISTED_MAX = 100;

/** What went wrong with some elements: a count, and lines for the first of them. */
export class ElementProblems {
  count = 0;
  readonly #lines: { readonly index: number; readonly text: string }[] = [];

  /** Returns false if the element is only counted. */
  add(element: Job, problem: string): boolean {
    this.count += 1;
    if (this.#lines.length === LISTED_MAX) return false;
    this.#lines.push({ index: element.arrayIndex, text: `  ${jobLabel(element)}: ${problem}` });
    return true;
  }

  text(isTerminal: boolean): string {
    const lines = this.#lines
      .toSorted((a, b) => a.index - b.index)
      .map(({ text }) => `${displayLine(text, isTerminal)}\n`);
    const more = this.count - lines.length;
    return lines.join("") + (more > 0 ? `  and ${formatCount(more)} more\n` : "");
  }
}

export function describeFailure({ state, reason, exitCode, signal, detail }: Job): string {
  const cause =
    reason === "exit-code" ? `exit code ${exitCode}` : reason === "signal" ? signal : reason;
  return [cause || state, detail].filter(Boolean).join(": ");
}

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
