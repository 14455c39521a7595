import { useState } from "react";
import { awaitsApproval } from "../../../model/approval.ts";
import { withoutHints } from "../../../model/node/node-warnings.ts";
import type { OverviewRecord } from "../../../records/history-schema.ts";
import { formatCount } from "../../view/format.ts";
import type { Model } from "../../view/model.ts";
import { nodeNotes } from "../../view/node-notes.ts";
import { statusCounts } from "../../view/node-order.ts";
import { type PeerRow, peerRows, quorumOf, statusText, statusTone } from "../../view/peer-rows.ts";
import { ApprovalRequest } from "../parts/approval-request.tsx";
import { Chart } from "../parts/chart.tsx";
import type { Question } from "../parts/confirm.tsx";
import { Link } from "../parts/link.tsx";
import { NodeUsage } from "../parts/node-usage.tsx";
import { LIST_LENGTH, OverviewLists } from "../parts/overview-lists.tsx";
import { PeerTable } from "../parts/peer-table.tsx";
import { useFirstRows } from "../parts/use-first-rows.tsx";
import type { Samples } from "../samples.ts";
import { every, placeholderOf, REPORT_MILLIS, useRequest } from "../use-request.ts";
import { OverviewEvents } from "./overview-events.tsx";

type OverviewPageProps = {
  readonly model: Model;
  readonly samples: Samples;
  readonly version: number;
  readonly now: number;
  readonly onPrompt: (question: Question) => void;
};

const NODES_LISTED = 10;
const BUCKETS_MIN = 4;

/** The home page: what failed, what is late and what is running, then the nodes, then Raft. */
export function OverviewPage({ model, samples, version, now, onPrompt }: OverviewPageProps) {
  const path = `/v1/overview?limit=${LIST_LENGTH}`;
  const { value, problem } = useRequest<OverviewRecord>(path, every(REPORT_MILLIS, now));
  const [filter, setFilter] = useState("");
  const all = peerRows(model);
  const undecided = [...model.jobs.values()].filter(awaitsApproval);
  const matching = all.filter((row) => isMatch(row, filter));
  const { rows, toggle } = useFirstRows(matching, NODES_LISTED, "nodes");
  return (
    <>
      <h1>Overview</h1>
      <Attention model={model} now={now} />
      {undecided.slice(0, LIST_LENGTH).map((job) => (
        <ApprovalRequest key={job.id} job={job} onPrompt={onPrompt} />
      ))}
      {model.status !== null && model.totalJobs === 0 ? <NoJobs model={model} /> : null}
      {value !== null && problem === null ? null : (
        <p className="muted">{placeholderOf(problem)}</p>
      )}
      {value === null ? null : <OverviewLists overview={value} model={model} now={now} />}
      <section aria-labelledby="usage">
        <h2 id="usage">Node usage</h2>
        {all.length <= NODES_LISTED ? null : (
          <NodeFilter rows={matching} filter={filter} onChange={setFilter} />
        )}
        <Nodes rows={rows} />
        {toggle}
      </section>
      <OverviewEvents model={model} now={now} />
      {value === null ? null : <DayCharts overview={value} />}
      <section aria-labelledby="cluster">
        <h2 id="cluster">Cluster</h2>
        {all.length > 1 && <PeerTable rows={rows} onPrompt={onPrompt} />}
        {toggle}
        <LogLine model={model} />
      </section>
      <section className="charts" aria-label="Raft metrics since this page was opened">
        <Chart
          title={"Raft entries per second"}
          unit={""}
          at={samples.at}
          version={version}
          curves={[{ label: "committed", color: "accent", values: samples.commits }]}
        />
        <Chart
          title={"Latency (p99)"}
          unit={" ms"}
          at={samples.at}
          version={version}
          curves={[
            { label: "commit", color: "accent", values: samples.commitMillis },
            { label: "log write", color: "warn", values: samples.writeMillis },
          ]}
        />
      </section>
    </>
  );
}

function isMatch(row: PeerRow, filter: string): boolean {
  const labels = Object.entries(row.node?.labels ?? {}).map(([key, value]) => `${key}=${value}`);
  const text = [row.id, row.status, row.isServer ? "server" : "", ...labels].join(" ");
  return filter.split(/\s+/).every((word) => text.toLowerCase().includes(word.toLowerCase()));
}

type NodesProps = { readonly rows: readonly PeerRow[] };

type FilterProps = NodesProps & {
  readonly filter: string;
  readonly onChange: (filter: string) => void;
};

function NodeFilter({ rows, filter, onChange }: FilterProps) {
  return (
    <search className="filter nodes">
      <label htmlFor="node-filter">Filter</label>
      <input
        id="node-filter"
        type="search"
        value={filter}
        placeholder="A name, label or status, such as down"
        onChange={({ target }) => onChange(target.value)}
      />
      <span className="muted" role="status">
        {statusCounts(rows.map(({ status }) => status)) || "No node matches"}
      </span>
    </search>
  );
}

function Nodes({ rows }: NodesProps) {
  return (
    <ul className="node-usage card">
      {rows.map((row) =>
        row.node === null ? null : (
          <li key={row.id} className="meters">
            <div>
              <Link to={{ view: "node", id: row.id }}>{row.id}</Link>{" "}
              <span className={`tone-${statusTone(row)}`}>{statusText(row)}</span>
              <small className="muted">
                {row.node.running + row.node.assigned} of {row.node.slots} slots
              </small>
            </div>
            <NodeUsage node={row.node} />
          </li>
        ),
      )}
    </ul>
  );
}

/** The charts start with the first job, so that a new cluster does not show an empty day. */
function DayCharts({ overview }: { readonly overview: OverviewRecord }) {
  const first = overview.buckets.findIndex(
    (one) => one.completed + one.failed + one.running + one.waiting > 0,
  );
  if (first < 0) return null;
  const buckets = overview.buckets.slice(Math.min(first, overview.buckets.length - BUCKETS_MIN));
  const at = buckets.map(({ from }) => Date.parse(from) / 1000);
  const version = Date.parse(overview.until);
  return (
    <section aria-labelledby="day">
      <h2 id="day">Last 24 hours</h2>
      <div className="charts">
        <Chart
          title="Finished jobs per 15 minutes"
          unit=""
          at={at}
          version={version}
          curves={[
            { label: "completed", color: "ok", values: buckets.map((one) => one.completed) },
            { label: "failed", color: "error", values: buckets.map((one) => one.failed) },
          ]}
        />
        <Chart
          title="Average number of jobs"
          unit=""
          at={at}
          version={version}
          curves={[
            { label: "running", color: "live", values: buckets.map((one) => one.running) },
            { label: "waiting", color: "warn", values: buckets.map((one) => one.waiting) },
          ]}
        />
      </div>
    </section>
  );
}

export function NoJobs({ model }: { readonly model: Model }) {
  if (model.status === null) return <p className="empty">Loading …</p>;
  return (
    <p className="empty">
      No jobs yet. <Link to={{ view: "submit" }}>Submit a job</Link> or run{" "}
      <code>nl run -- echo hello</code>
    </p>
  );
}

/** Warnings at the top of the page. Renders nothing when the cluster is healthy. */
function Attention({ model, now }: Pick<OverviewPageProps, "model" | "now">) {
  const { status } = model;
  if (status === null) return null;
  const quorum = quorumOf(status);
  const found = [
    ...(status.leaderId === "" ? ["The cluster has no leader. Jobs cannot be submitted."] : []),
    ...(quorum.isAtRisk ? [quorum.text] : []),
    ...nodeNotes([...model.nodes.values()], now),
    ...withoutHints(status.warnings).map((warning) => `${status.nodeId}: ${warning}`),
  ];
  if (found.length === 0) return null;
  return (
    <ul className="attention" aria-label="Needs attention">
      {found.map((sentence) => (
        <li key={sentence}>{sentence}</li>
      ))}
    </ul>
  );
}

function LogLine({ model: { status } }: { readonly model: Model }) {
  if (status === null) return null;
  return (
    <p className="muted">
      {quorumOf(status).text} · term {status.term} · commit {formatCount(status.commitIndex)}
    </p>
  );
}
