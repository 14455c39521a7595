import { cachedAttention } from "../attention.ts";
import { cellWidth, fit, fitRight, formatAge } from "../format.ts";
import type { Scene } from "../frame.ts";
import { selectableLines } from "../job-list.ts";
import { bold, type Line, plainLine, rule, span } from "../line.ts";
import { type Problem, problemCounts, problemKey, problemText } from "../problems.ts";
import { selectedProblem } from "../selection.ts";

const [KIND_CELLS, AGE_CELLS] = [9, 4];

/** At most `maxRows` of the schedules and jobs that need attention, and a rule that counts all. */
export function problemLines({ model, ui, size, now }: Scene, maxRows: number): readonly Line[] {
  const { problems } = cachedAttention(model);
  const { attention } = model.polled;
  if (!attention || problems.length === 0) return [];
  const longest = Math.max(...problems.map(({ name }) => cellWidth(name)));
  const nameCells = Math.min(longest, Math.floor(size.columns / 3));
  const lineOf = (problem: Problem): Line => {
    const { glyph, tone, kind, name, since } = problem;
    return [
      span(`${glyph} `, tone),
      span(fit(kind, KIND_CELLS), "muted"),
      bold(fit(name, nameCells)),
      span(` ${fitRight(since ? formatAge(now - since) : "", AGE_CELLS)}  `, "muted"),
      span(problemText(problem), tone),
    ];
  };
  const chosen = ui.view === "problems" ? selectedProblem(ui, model) : undefined;
  const at = chosen === undefined ? -1 : problems.indexOf(chosen);
  const window = { at, maxRows, idOf: problemKey, list: "problems" } as const;
  const counts = problems.length > maxRows ? `in all: ${problemCounts(attention)}` : "";
  return [
    ...selectableLines(problems, window, lineOf),
    rule(size.columns, counts === "" ? [] : plainLine(counts)),
  ];
}
