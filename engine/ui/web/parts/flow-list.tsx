import type { Job } from "../../../client/client.ts";
import type { FlowRecord } from "../../../records/flow-schema.ts";
import { stateTone } from "../../view/job-rows.ts";
import { relativeTime } from "../times.ts";
import { useRequest } from "../use-request.ts";
import { Link } from "./link.tsx";

const NEWEST = 5;

type FlowListProps = { readonly jobs: ReadonlyMap<string, Job>; readonly now: number };

/** The most recent flow of each name. Renders nothing if there are no flows. */
export function FlowList({ jobs, now }: FlowListProps) {
  const { value } = useRequest<{ readonly flows: readonly FlowRecord[] }>(
    "/v1/flows",
    markOf(jobs),
  );
  const flows = value?.flows ?? [];
  const newest = flows
    .filter(({ name }, at) => flows.findIndex((flow) => flow.name === name) === at)
    .slice(0, NEWEST);
  if (newest.length === 0) return null;
  return (
    <nav className="flows" aria-label="Recent flows">
      <span className="muted">Flows</span>
      {newest.map((flow) => {
        const { glyph, tone } = stateTone(flow);
        return (
          <Link key={flow.id} to={{ view: "flow", id: flow.id }}>
            <span className={`tone-${tone}`} aria-hidden="true">
              {glyph}
            </span>{" "}
            {flow.name} <span className="hidden">{flow.state}</span>
            <small className="muted">{relativeTime(Date.parse(flow.submittedAt), now)}</small>
          </Link>
        );
      })}
    </nav>
  );
}

/** A fingerprint that changes when a job of any flow starts or finishes. */
function markOf(jobs: ReadonlyMap<string, Job>): string {
  const counts: Record<string, number> = {};
  for (const { flow, state } of jobs.values()) {
    if (flow !== "") counts[state] = (counts[state] ?? 0) + 1;
  }
  return JSON.stringify(counts);
}
