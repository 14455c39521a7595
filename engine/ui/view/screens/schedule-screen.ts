import type { Schedule, ScheduleFiring } from "../../../client/client.ts";
import { cleanLine } from "../../../lib/text/clean-text.ts";
import { formatDuration } from "../../../lib/time/format-duration.ts";
import { fit, type Tone } from "../format.ts";
import type { Scene } from "../frame.ts";
import { selectableLines } from "../job-list.ts";
import { type Line, plainLine, span } from "../line.ts";
import { NO_MATCH } from "../lists/row-filters.ts";
import { chosenSchedule, listedSchedules, nameOfSchedule } from "../schedule-selection.ts";
import {
  backfillText,
  firingMark,
  scheduleStateText,
  shortestSpan,
  statusMark,
  withTriggers,
} from "../schedule-text.ts";

const [NEXT, MARKS] = [12, 11];
/** Widths of the name and schedule columns. Like the result column, they grow with the screen. */
function textCells(columns: number): readonly [number, number] {
  const more = Math.max(0, columns - 80);
  return [21 + Math.min(29, Math.floor(more / 3)), 14 + Math.min(22, Math.floor(more / 4))];
}

/** The schedules screen: each schedule's next run and recent results. */
export function scheduleScreen(scene: Scene, rows: number): readonly Line[] {
  const { ui, size } = scene;
  const schedules = listedSchedules(ui);
  const [name, when] = textCells(size.columns);
  const titles = `   ${fit("NAME", name)}${fit("SCHEDULE", when)}${fit("NEXT", NEXT)}${fit("LAST RUNS", MARKS)}STATE`;
  if (ui.schedules === null) return [plainLine("   …", "muted")];
  const chosen = chosenSchedule(ui);
  if (chosen === undefined && (ui.draft || ui.filterText)) return [NO_MATCH];
  if (chosen === undefined) {
    return [plainLine("   No schedules yet. See: nl help schedules", "muted")];
  }
  const at = schedules.indexOf(chosen);
  const window = { at, maxRows: rows - 1, idOf: nameOfSchedule };
  const lines = selectableLines(schedules, window, (schedule) => scheduleLine(schedule, scene));
  return [plainLine(titles, "muted"), ...lines];
}

function scheduleLine(schedule: Schedule, { model: { jobs }, size, now }: Scene): Line {
  const [name, when] = textCells(size.columns);
  const [next, tone] = nextWords(schedule, now);
  const history = schedule.history.map((firing) => ({
    ...firing,
    jobs: firing.jobs.map(({ id, state }) => ({ id, state: jobs.get(id)?.state ?? state })),
  }));
  const { backfill, state = schedule.alerts.length > 0 ? "alerting" : "" } = schedule;
  return [
    span(`${fit(nameOfSchedule(schedule), name - 1)} ${fit(timingText(schedule), when - 1)} `),
    span(`${fit(next, NEXT - 1)} `, tone),
    ...historyMarks(history.slice(-(MARKS - 1))),
    span(cleanLine(scheduleStateText(schedule)), statusMark(state).tone),
    span(
      backfill?.state === "running" ? `; backfill ${cleanLine(backfillText(backfill))}` : "",
      "muted",
    ),
  ];
}

const historyMarks = (history: readonly ScheduleFiring[]): Line => [
  ...history.map((firing) => {
    const { glyph, tone } = firingMark(firing);
    return span(glyph, tone);
  }),
  span(" ".repeat(MARKS - history.length)),
];

function nextWords({ definition, nextAt }: Schedule, now: number): readonly [string, Tone] {
  if (definition?.paused === true) return ["paused", "muted"];
  return nextAt === 0 ? ["-", "muted"] : [`in ${formatDuration(nextAt - now)}`, "plain"];
}

export function timingText({ definition }: Schedule): string {
  if (definition === undefined) return "";
  const { cron, everyMillis, at, triggers } = definition;
  if (everyMillis > 0) return withTriggers(`every ${shortestSpan(everyMillis)}`, triggers);
  return withTriggers(at === 0 ? cron : "once", triggers);
}
