import type { ClusterStatus } from "../../../client/client.ts";
import { EVERYTHING } from "../../view/filter.ts";
import { formatCount } from "../../view/format.ts";
import { type JobCounts, wholeJobs } from "../../view/job-counts.ts";
import { jobRows, NEWEST_FIRST } from "../../view/job-order.ts";
import type { Model } from "../../view/model.ts";
import { isUp } from "../../view/peer-rows.ts";
import { alertText } from "../../view/schedule-text.ts";
import { Chart } from "../parts/chart.tsx";
import type { Question } from "../parts/confirm.tsx";
import { JobTable } from "../parts/job-table.tsx";
import { Link } from "../parts/link.tsx";
import { PeerTable } from "../parts/peer-table.tsx";
import type { Samples } from "../samples.ts";

type ClusterPageProps = {
  readonly model: Model;
  readonly samples: Samples;
  readonly version: number;
  readonly now: number;
  readonly onAsk: (question: Question) => void;
};

const NEWEST = 8;

/** The home page: cluster health, nodes and recent jobs. */
export function ClusterPage({ model, samples, version, now, onAsk }: ClusterPageProps) {
  const everything = { filter: EVERYTHING, sort: NEWEST_FIRST };
  const newest = jobRows(model, everything).slice(0, NEWEST);
  return (
    <>
      <h1>Cluster {model.clusterName}</h1>
      <Attention model={model} />
      <Counters status={model.status} />
      <section aria-labelledby="nodes">
        <h2 id="nodes">Nodes</h2>
        <PeerTable model={model} onAsk={onAsk} />
        <LogLine model={model} />
      </section>
      <section className="charts" aria-label="Metrics for the last five minutes">
        <Chart
          title={"Jobs"}
          unit={""}
          at={samples.at}
          version={version}
          curves={[
            { label: "running", color: "live", values: samples.running },
            { label: "pending", color: "warn", values: samples.waiting },
            ...(samples.elements.some((count) => count > 0)
              ? [{ label: "elements", color: "accent", values: samples.elements } as const]
              : []),
          ]}
        />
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
            { label: "disk", color: "warn", values: samples.writeMillis },
          ]}
        />
      </section>
      <section aria-labelledby="newest">
        <h2 id="newest">Recent jobs</h2>
        {newest.length === 0 ? (
          <NoJobs model={model} />
        ) : (
          <JobTable
            jobs={newest}
            facts={{ now, nodes: model.nodes, jobs: model.jobs }}
            label="Table of recent submissions"
          />
        )}
      </section>
    </>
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
function Attention({ model }: { readonly model: Model }) {
  const { status } = model;
  if (status === null) return null;
  const down = status.peers.filter((peer) => peer.role === "down").map(({ nodeId }) => nodeId);
  const found = [
    ...(status.leaderId === "" ? ["The cluster has no leader. Jobs cannot be submitted."] : []),
    ...(down.length === 0 ? [] : [`Unreachable nodes: ${down.join(", ")}.`]),
    ...status.warnings.map((warning) => `${status.nodeId}: ${warning}`),
    ...status.alerts.map(alertText),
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

const COUNTERS = [
  { label: "running", filter: "state:running", keys: ["running"] },
  { label: "pending", filter: "state:pending,assigned", keys: ["pending", "assigned"] },
  { label: "failed", filter: "state:failed", keys: ["failed"] },
  { label: "completed", filter: "state:completed", keys: ["completed"] },
  { label: "cancelled", filter: "state:cancelled", keys: ["cancelled"] },
] as const satisfies readonly {
  readonly label: string;
  readonly filter: string;
  readonly keys: readonly (keyof JobCounts)[];
}[];

/** An array counts as one job; its running elements are counted separately. */
function Counters({ status }: { readonly status: ClusterStatus | null }) {
  const counts = status && wholeJobs(status);
  const elements = (status?.elements?.running ?? 0) + (status?.elements?.assigned ?? 0);
  return (
    <ul className="counters card" aria-label="Jobs by state">
      {COUNTERS.map(({ label, filter, keys }) => (
        <li key={label}>
          <Link to={{ view: "jobs", filter }}>
            <Count
              count={counts && keys.reduce((sum, key) => sum + counts[key], 0)}
              isBad={label === "failed"}
            />
            {label}
            {label === "running" && elements > 0 ? ` + ${formatCount(elements)} elements` : ""}
          </Link>
        </li>
      ))}
    </ul>
  );
}

type CountProps = { readonly count: number | null; readonly isBad: boolean };

const Count = ({ count, isBad }: CountProps) => (
  <b className={isBad && (count ?? 0) > 0 ? "tone-error" : undefined}>
    {count === null ? "-" : formatCount(count)}
  </b>
);

function LogLine({ model: { status } }: { readonly model: Model }) {
  if (status === null) return null;
  const voters = status.peers.filter(({ role }) => role !== "learner");
  const quorum = Math.floor(voters.length / 2) + 1;
  const spare = Math.max(0, voters.filter(isUp).length - quorum);
  return (
    <p className="muted">
      Term {status.term} · committed {formatCount(status.commitIndex)} · applied{" "}
      {formatCount(status.appliedIndex)} · quorum {quorum} of {voters.length} · failure tolerance{" "}
      {spare}
    </p>
  );
}
