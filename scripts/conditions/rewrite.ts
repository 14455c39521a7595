import type { Mutant } from "./find-mutants.ts";
import { PROBE_FUNCTION } from "./journal.ts";

/** The module with the mutant. A probe proves that a test has executed the changed code. */
export function withMutant(source: string, { edit }: Mutant): string {
  const changed = `(${PROBE_FUNCTION}(0, true), ${edit.text})`;
  return `${source.slice(0, edit.start)}${changed}${source.slice(edit.end)}`;
}

/** The module with unchanged behaviour. Probe N reports the values of the subject of mutant N. */
export function withProbes(path: string, source: string, mutants: readonly Mutant[]): string {
  const insertions = mutants.flatMap(({ path: own, subject: { start, end } }, probe) =>
    own === path
      ? [
          { at: start, length: end - start, text: ` ${PROBE_FUNCTION}(${probe}, (` },
          { at: end, length: 0, text: "))" },
        ]
      : [],
  );
  // Of two expressions with the same start, the longer one opens first.
  insertions.sort((a, b) => a.at - b.at || b.length - a.length);
  const parts = insertions.map(
    ({ at, text }, index) => source.slice(insertions[index - 1]?.at ?? 0, at) + text,
  );
  return parts.join("") + source.slice(insertions.at(-1)?.at ?? 0);
}
