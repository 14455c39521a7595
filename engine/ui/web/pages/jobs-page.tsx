import { useId, useState } from "react";
import { parseFilter } from "../../../model/jobs/job-filter.ts";
import { JOB_STATES } from "../../../model/jobs/run-facts.ts";
import { formatCount } from "../../view/format.ts";
import { isGroupedByRun, jobRows } from "../../view/job-order.ts";
import type { Model } from "../../view/model.ts";
import { SelectionBar, useSelection } from "../parts/job-selection.tsx";
import { JobTable, type Sorting } from "../parts/job-table.tsx";
import { Link } from "../parts/link.tsx";
import { go } from "../route.ts";
import { NoJobs } from "./overview-page.tsx";

type JobsPageProps = {
  readonly model: Model;
  readonly filter: string;
  readonly selected: string;
  readonly now: number;
  readonly sorting: Sorting;
};

/** The filtered job list. The filter is in the URL, so the list can be shared. */
export function JobsPage({ model, filter, selected, now, sorting }: JobsPageProps) {
  const parsed = parseFilter(filter);
  const { sort } = sorting;
  const selection = useSelection();
  const byRun = isGroupedByRun(sort);
  const jobs = parsed.ok ? jobRows(model, { filter: parsed.value, sort, byRun }) : [];
  return (
    <>
      <h1>Jobs</h1>
      <Search filter={filter} error={parsed.ok ? "" : parsed.error} />
      <div className="list-bar">
        {selection && jobs.length > 0 && <SelectionBar jobs={jobs} selection={selection} />}
        <span className="muted" role="status">
          {countText(jobs.length, model)}
        </span>
      </div>
      {model.jobs.size === 0 ? <NoJobs model={model} /> : null}
      {model.jobs.size > 0 && jobs.length === 0 ? (
        <p className="empty">
          No jobs match the filter. <Link to={{ view: "jobs", filter: "" }}>Show all</Link>
        </p>
      ) : null}
      {jobs.length === 0 ? null : (
        <JobTable
          jobs={jobs}
          facts={{ ...model, now }}
          selected={selected}
          sorting={sorting}
          byRun={byRun}
          selection={selection}
          label="Jobs"
        />
      )}
    </>
  );
}

function countText(visibleCount: number, { jobs, totalJobs }: Model): string {
  const older =
    totalJobs > jobs.size ? `; ${formatCount(totalJobs - jobs.size)} older jobs in nl ps` : "";
  return `${formatCount(visibleCount)} of ${formatCount(jobs.size)} jobs${older}`;
}

function Search({ filter, error }: { readonly filter: string; readonly error: string }) {
  const id = useId();
  const [states, rest] = split(filter);
  const [typed, setTyped] = useState<string | null>(null);
  const change = (text: string): void => {
    setTyped(text);
    go({ view: "jobs", filter: text }, true);
  };
  return (
    <search className="filter">
      <label htmlFor={id}>Filter</label>
      <input
        id={id}
        type="search"
        value={typed ?? filter}
        placeholder="state:failed node:n2 owner:alice text !text"
        aria-invalid={error !== ""}
        aria-describedby={`${id}-fault`}
        onChange={({ target }) => change(target.value)}
        onBlur={() => setTyped(null)}
      />
      <fieldset className="chips">
        <legend className="hidden">States</legend>
        {JOB_STATES.map((state) => (
          <button
            key={state}
            type="button"
            aria-pressed={states.includes(state)}
            onClick={() => change(joined(toggled(states, state), rest))}
          >
            {state}
          </button>
        ))}
      </fieldset>
      <span id={`${id}-fault`} className="tone-error">
        {error}
      </span>
    </search>
  );
}

/** Splits a filter into its states and the remaining terms. */
function split(filter: string): readonly [readonly string[], string] {
  const words = filter.split(/\s+/).filter(Boolean);
  const states = words.filter((word) => word.startsWith("state:"));
  const rest = words.filter((word) => !word.startsWith("state:"));
  return [states.flatMap((word) => word.slice(6).split(",").filter(Boolean)), rest.join(" ")];
}

const toggled = (states: readonly string[], state: string): readonly string[] =>
  states.includes(state) ? states.filter((one) => one !== state) : [...states, state];

const joined = (states: readonly string[], rest: string): string =>
  [states.length === 0 ? "" : `state:${states.join(",")}`, rest].filter(Boolean).join(" ");
