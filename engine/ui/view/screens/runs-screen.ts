import type { ScheduleRun } from "../../../client/client.ts";
import { formatDuration } from "../../../lib/time/format-duration.ts";
import { rejectionText } from "../../../model/notes/rejection-text.ts";
import { fit, fitRight, formatAge } from "../format.ts";
import type { Scene } from "../frame.ts";
import { selectableLines } from "../job-list.ts";
import { stateTone } from "../job-rows.ts";
import { bold, type Line, plainLine, span } from "../line.ts";
import { NO_MATCH } from "../lists/row-filters.ts";
import { runDate, runTone, runWord } from "../runs/run-text.ts";
import { chosenSchedule, listedRuns, runKey, selectedRun } from "../schedule-selection.ts";
import { backfillText, firingText, runDetails, sharedText } from "../schedule-text.ts";
import { causeLines } from "./cause-lines.ts";
import { timingText } from "./schedule-screen.ts";

const [STATE, TOOK, AGE, CAUSE, ID] = [12, 7, 5, 9, 13];
const STEP_MARKS_MAX = 12;

/** The runs of one schedule, latest scheduled time first. */
export function runsScreen(scene: Scene, rows: number): readonly Line[] {
  const { ui, size, now } = scene;
  const schedule = chosenSchedule(ui);
  const runs = listedRuns(ui);
  if (schedule === undefined || runs === null) return [plainLine("   …", "muted")];
  const { definition, backfill } = schedule;
  const timezone = definition?.timezone ?? "";
  const top = [
    [bold(` schedule ${ui.scheduleName}`), span(`  ${timingText(schedule)}  ${timezone}`)],
    ...(definition?.description ? [plainLine(` ${definition.description}`, "muted")] : []),
    ...(definition?.team
      ? [plainLine(` shared with ${sharedText(definition.team, schedule.principal)}`, "muted")]
      : []),
    ...(backfill === undefined ? [] : [plainLine(` backfill ${backfillText(backfill)}`, "muted")]),
    ...schedule.alerts.map(({ detail }) => plainLine(` ! ${rejectionText(detail)}`, "warn")),
    ...causeLines(scene, rows),
    plainLine("─".repeat(size.columns), "muted"),
  ];
  const chosen = selectedRun(ui);
  if (chosen === undefined && (ui.draft || ui.filterText)) return [...top, NO_MATCH];
  if (chosen === undefined) return [...top, plainLine("   No runs yet", "muted")];
  const hasSeconds = runs.some(({ scheduledAt }) => scheduledAt % 60_000 >= 1_000);
  const date = hasSeconds ? 21 : 18;
  const header =
    `   ${fit("SCHEDULED", date)}${fit("STATE", STATE)}${fitRight("TOOK", TOOK)}` +
    `${fitRight("AGE", AGE)}  ${fit("CAUSE", CAUSE)}${fit("ID", ID)}STEPS`;
  const lineOf = (run: ScheduleRun): Line => {
    const { scheduledAt, state, durationMillis, flowId, steps } = run;
    const { glyph, tone } = runTone(run);
    const took = durationMillis === undefined ? "-" : formatDuration(durationMillis);
    return [
      span(fit(runDate(scheduledAt, run.timezone ?? timezone), date)),
      span(fit(`${glyph} ${runWord(run, run.isRepaired)}`, STATE), tone),
      span(
        `${fitRight(took, TOOK)}${fitRight(formatAge(now - (run.startedAt ?? scheduledAt)), AGE)}  `,
        "muted",
      ),
      ...(state === ""
        ? [span(firingText({ ...run, jobs: [], flowState: "" }), "muted")]
        : [
            span(fit(run.cause ?? "-", CAUSE), "muted"),
            span(fit(flowId || steps[0]?.jobId || "-", ID)),
            ...stepMarks(run),
          ]),
    ];
  };
  const window = { at: runs.indexOf(chosen), maxRows: rows - top.length - 1, idOf: runKey };
  return [...top, plainLine(header, "muted"), ...selectableLines(runs, window, lineOf)];
}

/** A glyph for each step, and the name of the one that failed or is running. */
function stepMarks(run: ScheduleRun): Line {
  const { steps } = run;
  const marks = steps.length > STEP_MARKS_MAX ? [] : steps.map(stateTone);
  const details = runDetails(run);
  return [
    ...marks.map(({ glyph, tone }) => span(glyph, tone)),
    span(details === "" || marks.length === 0 ? details : ` ${details}`),
  ];
}
