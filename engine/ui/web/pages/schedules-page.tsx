import { memo, useCallback, useContext, useState } from "react";
import { rejectionText } from "../../../model/notes/rejection-text.ts";
import { mayOffer, type Viewer } from "../../../model/users/may-offer.ts";
import type { FiringRecord } from "../../../records/firing-record.ts";
import type { ScheduleRecord } from "../../../records/schedule-record.ts";
import type {
  ScheduleSummariesRecord,
  ScheduleSummaryRecord,
} from "../../../records/schedule-runs-record.ts";
import { ANY_STATE, isScheduleState } from "../../../schedules/model-outcomes.ts";
import { formatCount } from "../../view/format.ts";
import { runDate } from "../../view/runs/run-text.ts";
import {
  backfillText,
  firingMark,
  firingText,
  scheduleStateText,
  sharedText,
  shortestSpan,
  statusMark,
  withTriggers,
} from "../../view/schedule-text.ts";
import { Allowed, CurrentUser } from "../allowed.tsx";
import { RunSchedule } from "../forms/run-schedule.tsx";
import { Link } from "../parts/link.tsx";
import { StatusCounts, StatusLink } from "../parts/status-link.tsx";
import { TableHead } from "../parts/table-head.tsx";
import { go, queryString } from "../route.ts";
import { changeSchedule } from "../schedule-actions.ts";
import { relativeTime, timeIn } from "../times.ts";
import { every, placeholderOf, REPORT_MILLIS, useRequest } from "../use-request.ts";
import { NoSchedules } from "./overview-page.tsx";

type SchedulesPageProps = {
  readonly now: number;
  readonly search: string;
  readonly status: string;
};

const PAGE_ROWS = 100;
const POLL_MILLIS = 3_000;
const TITLES = ["Name", "State", "Details", "Recent runs", "Schedule", "Next", "Owner", "Actions"];

/** One line for each schedule, with problems first. */
export function SchedulesPage({ now, search, status }: SchedulesPageProps) {
  const [acts, setActs] = useState(0);
  const [limit, setLimit] = useState(PAGE_ROWS);
  const [formFor, setFormFor] = useState<string | null>(null);
  const refresh = useCallback(() => setActs((count) => count + 1), []);
  const viewer = useContext(CurrentUser);
  const onChange = useCallback(
    (schedule: ScheduleRecord, change: Change): void =>
      change === "run" && offersValues(viewer, schedule)
        ? setFormFor(schedule.name)
        : void changeSchedule(schedule.name, change, refresh),
    [refresh, viewer],
  );
  const { value, problem } = useRequest<ScheduleSummariesRecord>(
    `/v1/schedule-summaries${queryString({ search, state: isScheduleState(status) ? status : ANY_STATE, limit: String(limit) })}`,
    `${acts} ${every(limit > PAGE_ROWS ? REPORT_MILLIS : POLL_MILLIS, now)}`,
  );
  // The rows stay while the response to a new filter is on its way.
  const [list, setList] = useState(value);
  if (value !== null && value !== list) setList(value);
  return (
    <>
      <h1>Schedules</h1>
      <search className="filter schedules">
        <label htmlFor="filter">Filter</label>
        <input
          id="filter"
          type="search"
          value={search}
          maxLength={200}
          placeholder="A name, owner, team or description"
          onChange={({ target }) => go({ view: "schedules", search: target.value, status }, true)}
        />
        {list && <StatusCounts counts={list.counts} search={search} selected={status} />}
      </search>
      {(list === null || problem !== null) && <p className="muted">{placeholderOf(problem)}</p>}
      {list?.total === 0 &&
        (search + status === "" ? <NoSchedules /> : <p className="empty">No schedule matches.</p>)}
      {list !== null && list.total > 0 && <ScheduleTable list={list} onChange={onChange} />}
      {list !== null && list.total > list.summaries.length && (
        <p>
          <button type="button" onClick={() => setLimit(list.total)}>
            Show all {formatCount(list.total)} schedules
          </button>
        </p>
      )}
      {formFor === null ? null : (
        <RunSchedule
          name={formFor}
          onClose={() => {
            setFormFor(null);
            refresh();
          }}
        />
      )}
    </>
  );
}

type Change = "run" | "pause" | "resume";

/** Whether "Run now" opens the form for parameters. The members of its team cannot set them. */
export const offersValues = (viewer: Viewer | null, { parameters, by }: ScheduleRecord): boolean =>
  parameters.length > 0 && mayOffer(viewer, "Schedules.PutSchedule", by);

/** Whether it runs as the Unix account of its owner. A list has no specs, so the server decides there. */
export const usesAccount = ({ jobs }: ScheduleRecord): boolean =>
  jobs.some(({ spec }) => spec?.here);

type TableProps = {
  readonly list: ScheduleSummariesRecord;
  readonly onChange: (schedule: ScheduleRecord, change: Change) => void;
};

/** Renders only for a new response, although the page renders for every event. */
const ScheduleTable = memo(({ list, onChange }: TableProps) => (
  <div className="wide card">
    <table className="schedules named">
      <caption className="hidden">Schedules</caption>
      <TableHead titles={TITLES} />
      <tbody>
        {list.summaries.map((summary) => (
          <ScheduleRow
            key={summary.schedule.name}
            summary={summary}
            now={Date.parse(list.now)}
            onChange={(change) => onChange(summary.schedule, change)}
          />
        ))}
      </tbody>
    </table>
  </div>
));

type ItemProps = {
  readonly schedule: ScheduleRecord;
  readonly now: number;
  readonly onChange: (change: Change) => void;
};

type RowProps = Omit<ItemProps, "schedule"> & { readonly summary: ScheduleSummaryRecord };

function ScheduleRow({ summary, now, onChange }: RowProps) {
  const { schedule, at } = summary;
  const { name, timezone, by, team, history, nextAt, paused, backfill } = schedule;
  const details = [
    at && relativeTime(Date.parse(at), now),
    schedule.state === "waiting" ? scheduleStateText(schedule) : schedule.stateReason,
    backfill?.state === "running" && `backfill ${backfillText(backfill)}`,
  ]
    .filter(Boolean)
    .join("; ");
  const timing = timingText(schedule);
  const next = nextAt === null ? "-" : relativeTime(Date.parse(nextAt), now);
  return (
    <tr>
      <th scope="row" title={name}>
        <Link to={{ view: "schedule", name }}>{name}</Link>
      </th>
      <td>
        <StatusLink summary={summary} />
      </td>
      <td className="muted" title={details}>
        {details}
      </td>
      <td>
        <ul className="firings" aria-label={`Recent runs of ${name}`}>
          {history.map((firing) => (
            <Firing key={firing.at} firing={firing} timezone={timezone} />
          ))}
        </ul>
      </td>
      <td title={`${timing} (${timezone})`}>
        <code>{timing}</code>
      </td>
      <td title={nextAt === null ? undefined : timeIn(timezone, nextAt)}>
        {paused ? "paused" : next}
      </td>
      <td className="muted" title={team ? sharedText(team, by) : by}>
        {by.replace(/^user\//, "")}
        {team && `, ${team}`}
      </td>
      <td className="actions">
        <ScheduleActions schedule={schedule} onChange={onChange} />
      </td>
    </tr>
  );
}

type StatusProps = Pick<ItemProps, "schedule" | "now"> & {
  readonly last: FiringRecord | undefined;
};

export function ScheduleStatus({ schedule, last, now }: StatusProps) {
  return (
    <>
      <p className={`tone-${statusMark(schedule.state ?? "").tone}`}>
        State: {scheduleStateText(schedule)}
      </p>
      <Next schedule={schedule} now={now} />
      {last === undefined ? null : (
        <p className="muted">
          Last run {relativeTime(Date.parse(last.startedAt ?? last.at), now)}:{" "}
          {firingText({ ...last, isRepaired: last.repaired })}
        </p>
      )}
      {schedule.lastSuccessAt === null ? null : (
        <p className="muted">
          Last success {relativeTime(Date.parse(schedule.lastSuccessAt), now)}
        </p>
      )}
      {schedule.backfill && <p className="muted">Backfill {backfillText(schedule.backfill)}</p>}
      {schedule.alerts.map(({ kind, detail }) => (
        <p key={kind} className="tone-error">
          Alert: {rejectionText(detail)}
        </p>
      ))}
    </>
  );
}

export function ScheduleActions({ schedule, onChange }: Pick<ItemProps, "schedule" | "onChange">) {
  const { name, paused, by } = schedule;
  return (
    <Allowed to="Schedules.PauseSchedule" owner={by} schedule={name}>
      <Allowed
        to="Schedules.RunSchedule"
        owner={by}
        schedule={name}
        usesAccount={usesAccount(schedule)}
      >
        <button type="button" aria-label={`Run now: ${name}`} onClick={() => onChange("run")}>
          Run now
        </button>
      </Allowed>
      <button
        type="button"
        aria-label={`${paused ? "Resume" : "Pause"} ${name}`}
        onClick={() => onChange(paused ? "resume" : "pause")}
      >
        {paused ? "Resume" : "Pause"}
      </button>
    </Allowed>
  );
}

function Next({
  schedule: { paused, pausedUntil, nextAt, timezone },
  now,
}: Pick<ItemProps, "schedule" | "now">) {
  if (paused && pausedUntil !== undefined) {
    return (
      <p>
        Paused until {runDate(Date.parse(pausedUntil), timezone)} {timezone}
      </p>
    );
  }
  if (paused) return <p>Paused</p>;
  if (nextAt === null) return <p>No upcoming runs</p>;
  return (
    <p>
      Next run {relativeTime(Date.parse(nextAt), now)}, {timeIn(timezone, nextAt)}
    </p>
  );
}

/** A marker for one run. It links to the run's flow or job, and describes the result in text. */
function Firing({
  firing,
  timezone,
}: {
  readonly firing: FiringRecord;
  readonly timezone: string;
}) {
  const { jobs, at, flow } = firing;
  const [view, id] =
    flow === undefined ? (["job", jobs[0]?.id] as const) : (["flow", flow] as const);
  const run = { ...firing, isRepaired: firing.repaired };
  const words = `${timeIn(firing.timezone ?? timezone, at)}: ${firingText(run)}`;
  const { glyph, tone } = firingMark(run);
  const mark = (
    <>
      <span aria-hidden="true">{glyph}</span>
      <span className="hidden">{words}</span>
    </>
  );
  return (
    <li title={words} className={`tone-${tone}`}>
      {id === undefined || firing.expired ? mark : <Link to={{ view, id }}>{mark}</Link>}
    </li>
  );
}

export function timingText(schedule: ScheduleRecord): string {
  const { cron, everyMillis, at, timezone } = schedule;
  if (everyMillis !== null) return withTriggers(`every ${shortestSpan(everyMillis)}`, schedule);
  return withTriggers(at === null ? (cron ?? "") : `at ${timeIn(timezone, at)}`, schedule);
}
