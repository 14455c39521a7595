import { useEffect, useState, useSyncExternalStore } from "react";
import type { Job } from "../../../client/client.ts";
import { EVERYTHING } from "../../../model/jobs/job-filter.ts";
import { jobRows } from "../../view/job-order.ts";
import { hasFailed } from "../../view/job-rows.ts";
import type { Model } from "../../view/model.ts";
import { elementSummary } from "../../view/screens/array-screen.ts";
import { INITIAL_UI } from "../../view/ui-state.ts";
import { Live } from "../live.ts";
import { SelectionBar, useSelection } from "./job-selection.tsx";
import { JobTable } from "./job-table.tsx";

type ElementTableProps = { readonly job: Job; readonly model: Model; readonly now: number };

/** An array's elements as they change, with failed ones first. Key the component by the array. */
export function useElements(array: string): readonly Job[] {
  const [live] = useState(() => new Live({ array, nodes: "false", status: "false" }));
  useSyncExternalStore(live.subscribe, live.version);
  useEffect(() => {
    live.start();
    return () => live.stop();
  }, [live]);
  return jobRows(live.model, { filter: EVERYTHING, sort: INITIAL_UI.elementSort });
}

export function ElementTable({ job, model, now }: ElementTableProps) {
  const all = useElements(job.id);
  const [isFiltered, setFiltered] = useState(false);
  const selection = useSelection();
  const jobs = isFiltered ? all.filter(hasFailed) : all;
  return (
    <section aria-labelledby="elements">
      <h2 id="elements">Elements</h2>
      <p className="muted">{elementSummary(job)}</p>
      <div className="list-bar">
        {selection && jobs.length > 0 && <SelectionBar jobs={jobs} selection={selection} />}
        <span className="chips">
          <button type="button" aria-pressed={isFiltered} onClick={() => setFiltered(!isFiltered)}>
            Only failed
          </button>
        </span>
      </div>
      <JobTable
        jobs={jobs}
        facts={{ ...model, now }}
        selection={selection}
        label="Table of array elements"
      />
    </section>
  );
}
