import { useId, useMemo, useState } from "react";
import type { FlowRecord } from "../../../records/flow-record.ts";
import { flowCounts, flowState } from "../../view/flow-steps.ts";
import { formatCount } from "../../view/format.ts";
import type { Model } from "../../view/model.ts";
import { Link } from "../parts/link.tsx";
import { TableHead } from "../parts/table-head.tsx";
import { flowTimeTexts } from "../records.ts";
import { go } from "../route.ts";
import { clockTime, relativeTime } from "../times.ts";
import { every, placeholderOf, useRequest } from "../use-request.ts";

const TITLES = [
  "Name",
  "Scheduled",
  "State",
  "Took",
  "Steps",
  "Failed step",
  "Started by",
  "Submitted",
];
const PAGE_ROWS = 100;
const RELOAD_MILLIS_MIN = 3_000;

type FlowsPageProps = { readonly model: Model; readonly filter: string; readonly now: number };

/** Recent and running flows, newest first. Each word of the filter must match a name, state, schedule, ID or date. */
export function FlowsPage({ model, filter, now }: FlowsPageProps) {
  const id = useId();
  const [limit, setLimit] = useState(PAGE_ROWS);
  // biome-ignore lint/correctness/useExhaustiveDependencies: the server reads many flows, so the rate is limited
  const mark = useMemo(() => changeMarker(model), [every(RELOAD_MILLIS_MIN, now)]);
  const { value, problem } = useRequest<{
    readonly flows: readonly FlowRecord[];
    readonly nextCursor?: string;
  }>("/v1/flows", mark);
  const words = filter.toLowerCase().split(/\s+/);
  const flows = (value?.flows ?? []).filter((flow) => {
    const date = filter === "" ? "" : flowTimeTexts(flow, now).date;
    const text =
      `${flow.name} ${flow.state} ${flowState(flow).word} ${flow.schedule} ${flow.id} ${date}`.toLowerCase();
    return words.every((word) => text.includes(word));
  });
  return (
    <>
      <h1>Flows</h1>
      <search className="filter">
        <label htmlFor={id}>Filter</label>
        <input
          id={id}
          type="search"
          value={filter}
          placeholder="A name, state or date, such as nightly failed"
          onChange={({ target }) => go({ view: "flows", filter: target.value }, true)}
        />
      </search>
      <p className="muted" role="status">
        {value === null
          ? placeholderOf(problem)
          : `${formatCount(flows.length)} of ${formatCount(value.flows.length)} flows`}
        {value?.nextCursor ? "; nl flow ls also lists older ones" : null}
      </p>
      {value?.flows.length === 0 ? (
        <p className="empty">
          No flows yet. <Link to={{ view: "help", topic: "flows" }}>Learn how to run one</Link>
        </p>
      ) : null}
      {flows.length === 0 ? null : (
        <div className="wide card">
          <table className="named">
            <caption className="hidden">Flows</caption>
            <TableHead titles={TITLES} />
            <tbody>
              {flows.slice(0, limit).map((flow) => (
                <FlowLine key={flow.id} flow={flow} now={now} />
              ))}
            </tbody>
          </table>
        </div>
      )}
      {flows.length <= limit ? null : (
        <p>
          <button type="button" onClick={() => setLimit(limit + PAGE_ROWS)}>
            Show older flows
          </button>
        </p>
      )}
    </>
  );
}

function FlowLine({ flow, now }: { readonly flow: FlowRecord; readonly now: number }) {
  const { id, name, failedStep, schedule, by } = flow;
  const { glyph, tone, word } = flowState(flow);
  const { date, took } = flowTimeTexts(flow, now);
  const submittedAt = Date.parse(flow.submittedAt);
  return (
    <tr>
      <th scope="row">
        <Link to={{ view: "flow", id }}>{name}</Link> <span className="id muted">{id}</span>
      </th>
      <td title={flow.timezone}>{date}</td>
      <td className={`tone-${tone}`}>
        <span aria-hidden="true">{glyph}</span> {word}{" "}
        {flow.newerRun && <Link to={{ view: "flow", id: flow.newerRun }}>by a rerun</Link>}
      </td>
      <td>{took}</td>
      <td className="muted">{flowCounts(flow)}</td>
      <td>{failedStep && <Link to={{ view: "flow", id, step: failedStep }}>{failedStep}</Link>}</td>
      <td className="muted">
        {schedule === "" ? (
          by.replace(/^user\//, "")
        ) : (
          <Link to={{ view: "schedule", name: schedule }}>schedule {schedule}</Link>
        )}
      </td>
      <td className="muted" title={clockTime(submittedAt)}>
        {relativeTime(submittedAt, now)}
      </td>
    </tr>
  );
}

/** A fingerprint that changes when a job of any flow starts or finishes. */
function changeMarker({ jobs }: Model): string {
  const counts: Record<string, number> = {};
  for (const { flow, state } of jobs.values()) {
    if (flow !== "") counts[state] = (counts[state] ?? 0) + 1;
  }
  return JSON.stringify(counts);
}
