import type { Job } from "../../../client/client.ts";
import { cleanLine } from "../../../lib/text/clean-text.ts";
import type { Scene } from "../frame.ts";
import { formatLabels } from "../job-columns.ts";
import { commandText, jobTitle, runtimeText } from "../job-rows.ts";
import { bold, EMPTY_LINE, type Line, plainLine, rule, span, spread } from "../line.ts";
import { lastLines } from "../logs/log-lines.ts";
import { wrapped } from "../logs/log-text.ts";
import type { Model } from "../model.ts";
import { originText } from "../runs/run-text.ts";
import { findJob, selectedJob } from "../selection.ts";
import type { UiState } from "../ui-state.ts";
import { jobUsageLines } from "../usage/usage-lines.ts";
import { waitReason } from "../wait-reasons.ts";
import { elementSummary } from "./array-screen.ts";
import { causeId } from "./cause-lines.ts";
import { detailedJob, stateLine } from "./job-screen.ts";
import { PANE_SHARE, paneRowsBelow, showsPane } from "./pane-layout.ts";

const LIST_COLUMNS_MIN = 130;
const WRAPPED_ROWS_MAX = 3;

/**
 * The selected job whose details must be loaded; empty if none. The queue needs them even without
 * the pane, because it lists array elements, which the model lacks. An array has no output.
 */
export function previewedJob(ui: UiState, model: Model): string {
  if (ui.view === "job") return ui.jobId;
  const cause = causeId(ui, model);
  if (cause !== null) return cause;
  if (!showsPane(ui, ui.size) && ui.view !== "queue") return "";
  const id = selectedJob(ui, model) ?? "";
  return findJob(ui, model, id)?.elements === undefined ? id : "";
}

/** Draws a list and, on a wide terminal, the selected job's details and output next to it. A tall one has the output below. */
export function withPane(
  scene: Scene,
  rows: number,
  list: (narrowed: Scene, rows: number) => readonly Line[],
): readonly Line[] {
  const { ui, model, size } = scene;
  const id = showsPane(ui, size) ? selectedJob(ui, model) : null;
  if (id === null) return list(scene, rows);
  const job = detailedJob(ui, model, id);
  const below = paneRowsBelow(ui, size);
  if (below > 0) {
    const lines = list(scene, rows - below);
    const above = Array.from({ length: rows - below }, (_, at) => lines[at] ?? EMPTY_LINE);
    return [...above, ...(job ? outputLines(scene, job, below) : [])];
  }
  const paneColumns = Math.min(
    Math.floor(size.columns * PANE_SHARE),
    size.columns - LIST_COLUMNS_MIN - 1,
  );
  const columns = size.columns - paneColumns - 1;
  const left = list({ ...scene, size: { ...size, columns } }, rows);
  const right = job ? pane({ ...scene, size: { columns: paneColumns, rows } }, job) : [];
  return Array.from({ length: rows }, (_, at) => [
    ...spread(left[at] ?? EMPTY_LINE, [{ ...span("│", "muted"), click: null }], columns + 1),
    ...(right[at] ?? EMPTY_LINE),
  ]);
}

function pane(scene: Scene, job: Job): readonly Line[] {
  const { model, size } = scene;
  const paragraph = (text: string, tone: "muted" | "warn"): readonly Line[] =>
    text === ""
      ? []
      : wrapped(plainLine(text, tone), { width: size.columns - 2, rows: WRAPPED_ROWS_MAX }).map(
          (line) => [span(" "), ...line],
        );
  const top = [
    [bold(` ${job.id}  ${jobTitle(job)}`)],
    [span(" "), ...stateLine(job, scene)],
    ...paragraph(waitReason(job, model), "warn"),
    ...paragraph(factsText(job), "muted"),
    ...paragraph(`$ ${commandText(job)}`, "muted"),
    ...jobUsageLines(job, model.polled.usage),
  ];
  if (job.elements !== undefined) return [...top, ...paragraph(elementSummary(job), "muted")];
  return [...top, ...outputLines(scene, job, size.rows - top.length)];
}

function outputLines(scene: Scene, job: Job, rows: number): readonly Line[] {
  const { size } = scene;
  if (job.elements !== undefined)
    return [rule(size.columns, plainLine(elementSummary(job), "muted"))];
  return lastLines(scene, job, rows);
}

function factsText(job: Job): string {
  const origin = originText(job);
  const attempt = job.attempts.at(-1)?.number ?? 1;
  const facts = [
    origin === "" ? "" : `${job.schedule ? "schedule" : "flow"} ${origin}`,
    runtimeText(job),
    attempt > 1 ? `attempt ${attempt}` : "",
    formatLabels(job),
  ];
  return cleanLine(facts.filter((fact) => fact !== "").join("   "));
}
