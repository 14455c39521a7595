import type { Job } from "../../../client/client.ts";
import { cleanLine } from "../../../lib/text/clean-text.ts";
import { formatCount } from "../format.ts";
import type { Scene } from "../frame.ts";
import { jobWindow, searchRule } from "../job-list.ts";
import { jobTimeText, jobTitle, stateText, stateTone } from "../job-rows.ts";
import { bold, EMPTY_LINE, type Line, plainLine, span } from "../line.ts";
import { findJob } from "../selection.ts";
import { causeLines } from "./cause-lines.ts";
import { newerRunLines } from "./job-screen.ts";

/** The array screen: progress, then the elements with failed ones first. */
export function arrayScreen(scene: Scene, rows: number): readonly Line[] {
  const { model, ui, now } = scene;
  const job = findJob(ui, model, ui.arrayId);
  if (job === undefined) {
    return [EMPTY_LINE, plainLine(`   ${ui.arrayId} no longer exists`, "warn")];
  }
  const top = [...facts(job, now), ...causeLines(scene, rows), searchRule(scene)];
  return [...top, ...jobWindow(scene, rows - top.length).lines];
}

function facts(job: Job, now: number): readonly Line[] {
  const { glyph, tone } = stateTone(job);
  const parallel = job.spec?.array?.maxParallel ?? 0;
  const limit = parallel === 0 ? "" : `   parallelism ${formatCount(parallel)}`;
  return [
    [bold(` ${job.id}  ${jobTitle(job)}`)],
    [
      span(` ${glyph} ${stateText(job)}`, tone),
      span(`  ${jobTimeText(job, now)}   by ${cleanLine(job.principal)}${limit}`),
    ],
    plainLine(` ${elementSummary(job)}`, "muted"),
    ...newerRunLines(job),
  ];
}

/** `200 elements: 3 failed, 34 completed, 20 active, 143 not started` */
export function elementSummary({ elements }: Job): string {
  if (elements === undefined) return "";
  const { total, created, completed, failed, cancelled } = elements;
  const counts = [
    [failed, "failed"],
    [completed, "completed"],
    [cancelled, "cancelled"],
    [created - completed - failed - cancelled, "active"],
    [total - created, "not started"],
  ] as const;
  const words = counts.filter(([count]) => count > 0);
  const list = words.map(([count, word]) => `${formatCount(count)} ${word}`).join(", ");
  return `${formatCount(total)} elements: ${list}`;
}
