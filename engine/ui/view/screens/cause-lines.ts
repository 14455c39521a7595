import type { Job } from "../../../client/client.ts";
import { failedArrayId, failedJobId } from "../failed-job.ts";
import type { Scene } from "../frame.ts";
import { jobTitle, stateText, stateTone } from "../job-rows.ts";
import { bold, EMPTY_LINE, type Line, plainLine, span, spread } from "../line.ts";
import { lastLines } from "../logs/log-lines.ts";
import type { Model } from "../model.ts";
import { isOffered } from "../offered-keys.ts";
import { runDate } from "../runs/run-text.ts";
import { findJob, selectedJob } from "../selection.ts";
import type { UiState } from "../ui-state.ts";
import { waitReason } from "../wait-reasons.ts";
import { failedRunLines } from "./job-screen.ts";
import { showsPane } from "./pane-layout.ts";

/** The part of the page that the cause may take. */
const SHARE = 0.42;

/** The job whose output a page begins with; null if none. An array has no output of its own. */
export function causeId(ui: UiState, model: Model): string | null {
  if (showsPane(ui, ui.size)) return null;
  if (failedArrayId(ui, model) === "") return failedJobId(ui, model);
  const elements = model.elements?.jobs.values();
  return elements?.find(({ state, newerRun }) => state === "failed" && !newerRun)?.id ?? "";
}

/**
 * Why the open schedule, flow or array has failed: the exit code, the key that repairs it, and the
 * last lines of output. The height is fixed, so that the list below stays where it is.
 */
export function causeLines(scene: Scene, rows: number): readonly Line[] {
  const { ui, model } = scene;
  const id = causeId(ui, model);
  if (id === null) return [];
  const height = Math.floor(rows * SHARE);
  const job = findJob(ui, model, id);
  const top = job ? [title(job, scene), ...reasonLines(job, model)] : [];
  const hasOutput = job !== undefined && job.startedAt > 0 && job.elements === undefined;
  // The last line usually has the error, and this part of the page cannot be scrolled.
  const wrapping = { ...scene, ui: { ...ui, logWraps: true } };
  const lines = [...top, ...(hasOutput ? lastLines(wrapping, job, height - top.length) : [])];
  return Array.from({ length: height }, (_, at) => lines[at] ?? EMPTY_LINE);
}

/** A skipped step names the failure that has skipped it, even after that has been repaired. */
function reasonLines(job: Job, model: Model): readonly Line[] {
  const [ofRun, why] = [failedRunLines(job, model), waitReason(job, model)];
  return ofRun.length > 0 || why === "" ? ofRun : [plainLine(` ${why}`, "warn")];
}

function title(job: Job, { ui, model, size }: Scene): Line {
  const { glyph, tone } = stateTone(job);
  const isOfRun = ui.view === "runs";
  const date = isOfRun ? `  ${runDate(job.scheduledAt, job.origin?.timezone)}` : "";
  const left = [bold(` ${glyph} ${stateText(job)}`, tone), span(`  ${jobTitle(job)}${date}`)];
  // The keys of a flow or an array act on the selected row.
  const isTarget = isOfRun || selectedJob(ui, model) === failedJobId(ui, model);
  const keys = [
    isTarget && isOffered({ ui, model }, "rerun", job) && `${isOfRun ? "a" : "r"} rerun`,
    isTarget && "l logs",
  ];
  return spread(left, [span(`  ${keys.filter(Boolean).join("  ")} `, "accent")], size.columns);
}
