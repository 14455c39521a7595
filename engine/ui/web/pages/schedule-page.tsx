import { useContext, useState } from "react";
import { toYaml } from "../../../lib/text/to-yaml.ts";
import { mayOffer } from "../../../model/users/may-offer.ts";
import type { ScheduleRecord } from "../../../records/schedule-record.ts";
import type { ScheduleRunsRecord } from "../../../records/schedule-runs-record.ts";
import type { Model } from "../../view/model.ts";
import { lastRun, sharedText } from "../../view/schedule-text.ts";
import { Allowed, CurrentUser } from "../allowed.tsx";
import { FindRun } from "../forms/find-run.tsx";
import { Backfill } from "../forms/repeat-forms.tsx";
import { RunSchedule } from "../forms/run-schedule.tsx";
import { Chart, type Curve } from "../parts/chart.tsx";
import { openQuestion } from "../parts/confirm.tsx";
import { Copied } from "../parts/copied.tsx";
import { RunFailure } from "../parts/failure.tsx";
import { RunGrid, RunList } from "../parts/run-grid.tsx";
import { cancelBackfill, changeSchedule } from "../schedule-actions.ts";
import { clockTime } from "../times.ts";
import { every, placeholderOf, useRequest } from "../use-request.ts";
import { EmptyPage } from "./empty-page.tsx";
import {
  offersValues,
  ScheduleActions,
  ScheduleStatus,
  timingText,
  usesAccount,
} from "./schedules-page.tsx";

const POLL_MILLIS = 3_000;
const RUNS = 36;

type SchedulePageProps = { readonly name: string; readonly model: Model; readonly now: number };

/** One schedule: its runs, a grid of their steps, their durations over time, and its definition. */
export function SchedulePage({ name, model, now }: SchedulePageProps) {
  const [acts, setActs] = useState(0);
  const [form, setForm] = useState<"run" | "backfill" | null>(null);
  const refresh = (): void => setActs((count) => count + 1);
  const path = `/v1/schedules/${encodeURIComponent(name)}`;
  const change = `${acts} ${every(POLL_MILLIS, now)}`;
  const { value: schedule, problem } = useRequest<ScheduleRecord>(path, change);
  const runs = useRequest<ScheduleRunsRecord>(`${path}/runs?limit=${RUNS}`, change);
  const viewer = useContext(CurrentUser);
  if (schedule === null) {
    return <EmptyPage title={`Schedule ${name}`}>{placeholderOf(problem)}</EmptyPage>;
  }
  return (
    <>
      <header className="title">
        <h1>Schedule {name}</h1>
        <code>{timingText(schedule)}</code>
        <span className="actions">
          <ScheduleActions
            schedule={schedule}
            onChange={(action) =>
              action === "run" && offersValues(viewer, schedule)
                ? setForm("run")
                : void changeSchedule(name, action, refresh)
            }
          />
          <BackfillButton
            schedule={schedule}
            onStart={() => setForm("backfill")}
            onCancel={() => openQuestion.set(cancelBackfill(name, refresh))}
          />
        </span>
      </header>
      {schedule.state === "failed" && runs.value !== null && (
        <RunFailure runs={runs.value.runs} timezone={schedule.timezone} model={model} />
      )}
      <div className="status">
        <p>{schedule.description}</p>
        {schedule.team && (
          <p className="muted">Shared with {sharedText(schedule.team, schedule.by)}</p>
        )}
        <ScheduleStatus schedule={schedule} last={lastRun(schedule.history)} now={now} />
      </div>
      <h2>Runs</h2>
      {runs.value === null || runs.value.runs.length === 0 ? (
        <p className="empty">
          {runs.value === null ? placeholderOf(runs.problem) : "No runs yet."}
        </p>
      ) : (
        <Runs schedule={schedule} grid={runs.value} now={now} />
      )}
      {schedule.carried && <Copied title="Carried result" text={schedule.carried.value} />}
      {schedule.webhook && (
        <Copied title="Webhook URL" text={`${location.origin}/v1/hooks/${name}`} />
      )}
      <Definition schedule={schedule} />
      {form === "run" && <RunSchedule name={name} onClose={() => setForm(null)} />}
      {form === "backfill" && (
        <Backfill schedule={schedule} onStarted={refresh} onClose={() => setForm(null)} />
      )}
    </>
  );
}

type RunsProps = {
  readonly schedule: ScheduleRecord;
  readonly grid: ScheduleRunsRecord;
  readonly now: number;
};

function Runs({ schedule: { name, by, timezone }, grid, now }: RunsProps) {
  const mayReadFiles = mayOffer(useContext(CurrentUser), "Jobs.ReadArtifacts", by, name);
  return (
    <>
      <RunList grid={grid} timezone={timezone} now={now} mayReadFiles={mayReadFiles} />
      {grid.runs.length >= RUNS && (
        <p className="muted">
          This page has the latest {RUNS} runs. Open an older one by its date.
        </p>
      )}
      <FindRun name={name} />
      <h2>Steps and durations, oldest first</h2>
      <div className="grid-and-chart">
        <RunGrid grid={grid} timezone={timezone} />
        <Durations grid={grid} />
      </div>
    </>
  );
}

type BackfillButtonProps = {
  readonly schedule: ScheduleRecord;
  readonly onStart: () => void;
  readonly onCancel: () => void;
};

/** A schedule has one backfill at a time. */
function BackfillButton({ schedule, onStart, onCancel }: BackfillButtonProps) {
  const isRunning = schedule.backfill?.state === "running";
  const operation = isRunning ? "Schedules.CancelBackfill" : "Schedules.BackfillSchedule";
  return (
    <Allowed
      to={operation}
      owner={schedule.by}
      schedule={schedule.name}
      usesAccount={!isRunning && usesAccount(schedule)}
    >
      <button type="button" onClick={isRunning ? onCancel : onStart}>
        {isRunning ? "Cancel backfill" : "Backfill"}
      </button>
    </Allowed>
  );
}

function Definition({ schedule }: { readonly schedule: ScheduleRecord }) {
  const { name, definition, parameters, updatedAt, by } = schedule;
  if (definition === null) return null;
  const applied = `Applied ${clockTime(Date.parse(updatedAt ?? ""))}, owned by ${by.replace(/^user\//, "")}`;
  const title = parameters.length === 0 ? applied : `${applied}; jobs have the default parameters`;
  return (
    <section aria-labelledby="definition">
      <h2 id="definition">Definition</h2>
      <Copied title={title} text={toYaml({ schedules: { [name]: definition } })} />
    </section>
  );
}

const STEP_COLORS = ["warn", "ok", "muted"] as const;

/** The duration of each completed run, and of its longest steps. A failure would look fast. */
function Durations({ grid }: { readonly grid: ScheduleRunsRecord }) {
  const runs = grid.runs.filter(
    (run) => run.state === "completed" && !run.empty && run.durationMillis !== null,
  );
  if (runs.length === 0) return null;
  const longest = Math.max(...runs.map(({ durationMillis }) => durationMillis ?? 0));
  const [unit, unitMillis] = longest > 180_000 ? [" min", 60_000] : [" s", 1_000];
  const scaled = (millis: number | null = null) => (millis === null ? null : millis / unitMillis);
  const sumOf = (values: Curve["values"]) =>
    values.reduce<number>((sum, one) => sum + (one ?? 0), 0);
  const steps = grid.steps
    .map((label) => ({
      label,
      values: runs.map((run) =>
        scaled(run.steps.find(({ name }) => name === label)?.durationMillis),
      ),
    }))
    .sort((a, b) => sumOf(b.values) - sumOf(a.values));
  const curves: readonly Curve[] = [
    { label: "whole run", color: "live", values: runs.map((run) => scaled(run.durationMillis)) },
    ...STEP_COLORS.flatMap((color, at) => {
      const step = steps[at];
      return step === undefined || steps.length === 1 ? [] : [{ ...step, color }];
    }),
  ];
  return (
    <div className="charts">
      <Chart
        title="Duration of completed runs"
        unit={unit}
        at={runs.map(({ scheduledAt }) => Date.parse(scheduledAt) / 1000)}
        curves={curves}
        version={grid.index}
        hasPoints
      />
    </div>
  );
}
