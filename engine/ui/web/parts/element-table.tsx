import { useEffect, useState, useSyncExternalStore } from "react";
import type { Job } from "../../../client/client.ts";
import { EVERYTHING } from "../../view/filter.ts";
import { jobRows } from "../../view/job-order.ts";
import type { Model } from "../../view/model.ts";
import { elementSummary } from "../../view/screens/array-screen.ts";
import { INITIAL_UI } from "../../view/ui-state.ts";
import { Live } from "../live.ts";
import { JobTable } from "./job-table.tsx";

type ElementTableProps = { readonly job: Job; readonly model: Model; readonly now: number };

/** A live table of an array's elements, with failed ones first. */
export function ElementTable({ job, model, now }: ElementTableProps) {
  const [live] = useState(() => new Live({ array: job.id, nodes: "false", status: "false" }));
  useSyncExternalStore(live.subscribe, live.version);
  useEffect(() => {
    live.start();
    return () => live.stop();
  }, [live]);
  const jobs = jobRows(live.model, { filter: EVERYTHING, sort: INITIAL_UI.elementSort });
  return (
    <section aria-labelledby="elements">
      <h2 id="elements">Elements</h2>
      <p className="muted">{elementSummary(job)}</p>
      <JobTable
        jobs={jobs}
        facts={{ now, nodes: model.nodes, jobs: model.jobs }}
        label="Table of array elements"
      />
    </section>
  );
}
