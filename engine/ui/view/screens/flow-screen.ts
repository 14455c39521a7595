import { cleanLine } from "../../../lib/text/clean-text.ts";
import { qualifier } from "../../../schedules/model-outcomes.ts";
import { flowCounts, stepRows, stepTexts } from "../flow-steps.ts";
import type { Scene } from "../frame.ts";
import { selectableLines } from "../job-list.ts";
import { jobMatches } from "../job-order.ts";
import { bold, EMPTY_LINE, type Line, plainLine, span } from "../line.ts";
import { NO_MATCH, rowMatches } from "../lists/row-filters.ts";
import { holdsCursor, remarkMessages } from "../runs/run-outcome.ts";
import { runDate, runDuration } from "../runs/run-text.ts";
import { selectedJob } from "../selection.ts";
import type { OpenFlow } from "../ui-state.ts";
import { causeLines } from "./cause-lines.ts";
import { newerRunLines } from "./job-screen.ts";

/** The flow screen: each job is listed below its dependencies. */
export function flowScreen(scene: Scene, rows: number): readonly Line[] {
  const { ui, model, size, now } = scene;
  if (ui.flow?.info.id !== ui.flowId) return [EMPTY_LINE, plainLine("   …", "muted")];
  const top = [
    ...facts(ui.flow, now),
    ...causeLines(scene, rows),
    plainLine("─".repeat(size.columns), "muted"),
  ];
  const steps = stepRows(ui.flow.steps, now).filter(({ job, name }) =>
    job ? jobMatches(job, ui.filter) : rowMatches(ui.filter, { name }),
  );
  if (steps.length === 0) return [...top, NO_MATCH];
  const texts = stepTexts(steps);
  const chosen = selectedJob(ui, model);
  const at = steps.findIndex(({ job }) => job?.id === chosen);
  const lines = steps.map(({ glyph, tone, job }, position) => ({
    id: job?.id,
    line: [span(glyph, tone), span(texts[position]?.slice(glyph.length) ?? "")],
  }));
  const maxRows = rows - top.length;
  return [
    ...top,
    ...selectableLines(lines, { at, maxRows, idOf: ({ id }) => id }, ({ line }) => line),
  ];
}

function facts({ info }: OpenFlow, now: number): readonly Line[] {
  const from = info.schedule === "" ? info.principal : `schedule ${info.schedule}`;
  const date =
    info.scheduledAt === undefined ? "" : `  ${runDate(info.scheduledAt, info.timezone)}`;
  return [
    [bold(` flow ${cleanLine(info.name)}${date}`), span(`  ${info.id}  by ${cleanLine(from)}`)],
    plainLine(
      ` ${qualifier(info) ?? info.state}   ${runDuration(info, now)}   ${flowCounts(info)}`,
    ),
    ...remarkMessages(info).map((text, i) =>
      plainLine(` ${text}`, holdsCursor(info, i) ? "warn" : "muted"),
    ),
    ...newerRunLines(info),
  ];
}
