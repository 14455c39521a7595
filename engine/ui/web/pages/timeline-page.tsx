import type { FormEvent } from "react";
import type { TimelineRecord } from "../../../records/timeline-record.ts";
import { formatCount } from "../../view/format.ts";
import { Gantt } from "../parts/gantt.tsx";
import { go, queryString, type TimelineQuery } from "../route.ts";
import { every, placeholderOf, REPORT_MILLIS, useRequest } from "../use-request.ts";

const PERIODS = {
  "15m": "15 minutes",
  "1h": "1 hour",
  "6h": "6 hours",
  "": "1 day",
  "7d": "7 days",
};

type TimelineProps = { readonly query: TimelineQuery; readonly now: number };

/** What waited and ran in a period. The period is in the URL, so the chart can be shared. */
export function TimelinePage({ query, now }: TimelineProps) {
  const show = (change: TimelineQuery): void =>
    go({ view: "timeline", query: { ...query, ...change } });
  const onSubmit = (event: FormEvent<HTMLFormElement>): void => {
    event.preventDefault();
    const form = new FormData(event.currentTarget);
    const timeOf = (name: string): string =>
      form.get(name) === "" ? "" : new Date(String(form.get(name))).toISOString();
    const preset = inputTime(query.since) === "" ? (query.since ?? "") : "";
    show({
      since: timeOf("since") || preset,
      until: timeOf("until"),
      name: String(form.get("name")),
    });
  };
  return (
    <>
      <h1>Timeline</h1>
      <form key={queryString(query)} className="period" onSubmit={onSubmit}>
        <fieldset className="chips">
          <legend className="hidden">Period</legend>
          {Object.entries(PERIODS).map(([since, label]) => (
            <button
              key={since}
              type="button"
              aria-pressed={(query.since ?? "") === since && !query.until}
              onClick={() => show({ since, until: "" })}
            >
              {label}
            </button>
          ))}
        </fieldset>
        <label>
          From <input name="since" type="datetime-local" defaultValue={inputTime(query.since)} />
        </label>
        <label>
          To <input name="until" type="datetime-local" defaultValue={inputTime(query.until)} />
        </label>
        <label>
          Job name <input name="name" placeholder="backup-*" defaultValue={query.name} />
        </label>
        <button type="submit">Show</button>
      </form>
      <PeriodChart query={query} now={now} />
    </>
  );
}

export function PeriodChart({ query, now }: TimelineProps) {
  const path = `/v1/timeline${queryString({ ...query, foldArrays: "true" })}`;
  const { value, problem } = useRequest<TimelineRecord>(path, every(REPORT_MILLIS, now));
  if (value === null) return <p className="empty">{placeholderOf(problem)}</p>;
  return (
    <>
      <Gantt timeline={value} />
      {value.total <= value.rows.length ? null : (
        <p className="muted">
          The {value.rows.length} longest of {formatCount(value.total)} jobs have a row.
        </p>
      )}
    </>
  );
}

/** A timestamp as the value of a `datetime-local` input; empty for a duration such as `6h`. */
function inputTime(text = ""): string {
  const at = new Date(text);
  if (!text.includes("T") || Number.isNaN(at.getTime())) return "";
  return new Date(at.getTime() - at.getTimezoneOffset() * 60_000).toISOString().slice(0, 16);
}
