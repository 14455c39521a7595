import { upstreamOf } from "./flow.ts";
import { nextHour, type Scenario, timeText } from "./scenario.ts";
import type { Delivered } from "./script.ts";
import type { Violation } from "./violation.ts";
import type { Attempt, WorkLog } from "./work-log.ts";

/** Each sink has every row that sh has delivered to it. */
export function* lostRows(scenario: Scenario, log: WorkLog, bySh: Delivered): Generator<Violation> {
  for (const [sink, rows] of bySh) {
    const missing = [...rows.difference(log.sinks.get(sink) ?? new Set())];
    const [what, lost] =
      sink === "report"
        ? ["a dependent did not run", missing.filter((at) => lacksReport(scenario, log, at))]
        : [
            "a sink lacks rows",
            missing.filter((row) => !isPassedByEmptyArray(scenario, log, { sink, row })),
          ];
    if (lost.length > 0)
      yield { promise: "no loss", what, detail: `${sink}: ${lost.map(timeText)}` };
  }
}

/** The repair of a poll can find newer rows. Their report may have any time up to the next one. */
function lacksReport(
  { hasReport, flow, incidents, hours }: Scenario,
  log: WorkLog,
  at: number,
): boolean {
  const repairs = incidents.filter((one) => one.kind === "repair").filter((one) => one.at === at);
  const until = flow.polls && repairs[0] ? nextHour(hours, repairs[0].now) : at;
  return (
    hasReport && ![...(log.sinks.get("report") ?? [])].some((one) => at <= one && one <= until)
  );
}

/**
 * The only accepted loss. Without `carry`, an empty array skips the steps that need it, and
 * `NL_PREVIOUS_AT` advances. Holding it would repeat the rows of the steps before the array.
 */
function isPassedByEmptyArray(
  { flow }: Scenario,
  log: WorkLog,
  { sink, row }: { readonly sink: string; readonly row: number },
): boolean {
  if (flow.cursor === "carry") return false;
  const upstream = flow.steps.filter(({ name }) => name === sink).flatMap(upstreamOf);
  const arrays = upstream.filter(({ kind }) => kind === "array");
  return log.attempts.some(
    ({ rows, task }) =>
      rows.includes(row) && arrays.some(({ name }) => log.isClosed(task.at, name)),
  );
}

/** A run reads no row that an earlier run has finished with. */
export class RepeatCheck {
  readonly #scenario: Scenario;
  readonly #log: WorkLog;
  readonly #finished = new Set<number>();
  #finishedAt = 0;

  constructor(scenario: Scenario, log: WorkLog) {
    this.#scenario = scenario;
    this.#log = log;
  }

  /** Call it when the steps of a time have ended. A later rerun of that time takes nothing back. */
  onEnd(at: number): void {
    const work = this.#log.workOf(at);
    const isFinished =
      work === "done" || (work === "partial" && this.#scenario.flow.cursor === "time");
    // As in the script, a time that the cursor has passed cannot move it.
    if (!isFinished || at < this.#finishedAt) return;
    this.#finishedAt = at;
    for (const { rows } of this.#log.latestOf(at)) for (const row of rows) this.#finished.add(row);
  }

  /** Not for a rerun or a backfill, whose range the operator has requested. */
  *check({ task, rows }: Attempt): Generator<Violation> {
    const repeated = rows.filter((row) => this.#finished.has(row));
    const detail = `${timeText(task.at)} reads ${repeated.map(timeText)}`;
    if (repeated.length > 0)
      yield { promise: "no repeat", what: "finished rows are read again", detail };
  }
}
