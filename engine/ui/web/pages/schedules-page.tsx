import { useState } from "react";
import type { Job } from "../../../client/client.ts";
import type { FiringRecord, ScheduleRecord } from "../../../records/schedule-schema.ts";
import type { Model } from "../../view/model.ts";
import {
  alertKinds,
  backfillText,
  firingMark,
  runText,
  shortestSpan,
  withTriggers,
} from "../../view/schedule-text.ts";
import { changeSchedule } from "../actions.ts";
import { Allowed } from "../allowed.tsx";
import { RunSchedule } from "../forms/run-schedule.tsx";
import { Link } from "../parts/link.tsx";
import { problemMessage } from "../request.ts";
import { relativeTime, timeIn } from "../times.ts";
import { useRequest } from "../use-request.ts";
import { EmptyPage } from "./empty-page.tsx";

type SchedulesPageProps = { readonly model: Model; readonly now: number };

/** The schedules page: each schedule's next run and recent results. */
export function SchedulesPage({ model, now }: SchedulesPageProps) {
  const [acts, setActs] = useState(0);
  const [formFor, setFormFor] = useState<string | null>(null);
  const refresh = (): void => setActs((count) => count + 1);
  const [dueAt, setDueAt] = useState(Number.POSITIVE_INFINITY);
  const [isBackfilling, setBackfilling] = useState(false);
  const late = Math.max(0, Math.ceil((now - dueAt) / LATE_MILLIS));
  const poll = isBackfilling ? Math.floor(now / LATE_MILLIS) : 0;
  const path = "/v1/schedules";
  const response = useRequest<{ readonly schedules: readonly ScheduleRecord[] }>(
    path,
    `${acts} ${late} ${poll} ${alertKinds(model.status?.alerts ?? [])}`,
  );
  const schedules = response.value?.schedules ?? null;
  const next = Math.min(...(schedules ?? []).map(nextDueMillis));
  const hasBackfill = (schedules ?? []).some(({ backfill }) => backfill?.state === "running");
  if (hasBackfill !== isBackfilling) setBackfilling(hasBackfill);
  if (next !== dueAt) setDueAt(next);
  if (schedules === null) {
    const words = response.problem === null ? "Loading …" : problemMessage(response.problem);
    return <EmptyPage title="Schedules">{words}</EmptyPage>;
  }
  if (schedules.length === 0) {
    return (
      <EmptyPage title="Schedules">
        No schedules yet.{" "}
        <Link to={{ view: "help", topic: "schedules" }}>Learn how to create one</Link>
      </EmptyPage>
    );
  }
  return (
    <>
      <h1>Schedules</h1>
      <ul className="schedules card">
        {schedules.map((schedule) => (
          <ScheduleItem
            key={schedule.name}
            schedule={schedule}
            jobs={model.jobs}
            now={now}
            onChange={(change) =>
              change === "run" && schedule.parameters.length > 0
                ? setFormFor(schedule.name)
                : void changeSchedule(schedule.name, change).then(refresh)
            }
          />
        ))}
      </ul>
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

/** Once a run is due, the page polls until the schedule has advanced. */
const LATE_MILLIS = 3_000;

const nextDueMillis = ({ nextAt, paused }: ScheduleRecord): number =>
  nextAt === null || paused ? Number.POSITIVE_INFINITY : Date.parse(nextAt);

type ItemProps = {
  readonly schedule: ScheduleRecord;
  readonly jobs: ReadonlyMap<string, Job>;
  readonly now: number;
  readonly onChange: (change: "run" | "pause" | "resume") => void;
};

function ScheduleItem({ schedule, jobs, now, onChange }: ItemProps) {
  const { name, timezone, by } = schedule;
  const history = schedule.history.map((firing) => ({
    ...firing,
    jobs: firing.jobs.map(({ id, state }) => ({ id, state: jobs.get(id)?.state ?? state })),
  }));
  return (
    <li>
      <div>
        <h2>
          <Link to={{ view: "schedule", name }}>{name}</Link>
        </h2>
        <code>{timingText(schedule)}</code>
        <p className="muted">
          {timezone}, {by.replace(/^user\//, "")}
        </p>
      </div>
      <div>
        <ScheduleStatus schedule={schedule} last={history.at(-1)} now={now} />
      </div>
      <ul className="firings" aria-label={`Recent runs of ${name}`}>
        {history.map((firing) => (
          <Firing key={firing.at} firing={firing} timezone={timezone} />
        ))}
      </ul>
      <div className="actions">
        <ScheduleActions schedule={schedule} onChange={onChange} />
      </div>
    </li>
  );
}

type StatusProps = Pick<ItemProps, "schedule" | "now"> & {
  readonly last: FiringRecord | undefined;
};

export function ScheduleStatus({ schedule, last, now }: StatusProps) {
  return (
    <>
      <Next schedule={schedule} now={now} />
      {last === undefined ? null : (
        <p className="muted">
          Last run {relativeTime(Date.parse(last.startedAt ?? last.at), now)}: {runText(last)}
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
          Alert: {detail}
        </p>
      ))}
    </>
  );
}

export function ScheduleActions({
  schedule: { name, paused, by },
  onChange,
}: Pick<ItemProps, "schedule" | "onChange">) {
  return (
    <Allowed to="Schedules.RunSchedule" owner={by}>
      <button type="button" aria-label={`Run now: ${name}`} onClick={() => onChange("run")}>
        Run now
      </button>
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
  schedule: { paused, nextAt, timezone },
  now,
}: Pick<ItemProps, "schedule" | "now">) {
  if (paused) return <p className="tone-warn">Paused</p>;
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
  const words = `${timeIn(firing.timezone ?? timezone, at)}: ${runText(firing)}`;
  const { glyph, tone } = firingMark(firing);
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
