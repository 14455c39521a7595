import { useState } from "react";
import { formatCount } from "../../view/format.ts";
import type { Model } from "../../view/model.ts";
import { statusCounts } from "../../view/node-order.ts";
import {
  hasPeers,
  type PeerRow,
  peerRows,
  quorumOf,
  statusText,
  statusTone,
} from "../../view/peer-rows.ts";
import { Chart } from "../parts/chart.tsx";
import { ClusterEvents } from "../parts/cluster-events.tsx";
import { ClusterWarnings } from "../parts/cluster-warnings.tsx";
import { Link } from "../parts/link.tsx";
import { MachineLosses, useLosses } from "../parts/machine-losses.tsx";
import { NodeUsage } from "../parts/node-usage.tsx";
import { PeerTable } from "../parts/peer-table.tsx";
import { useFirstRows } from "../parts/use-first-rows.tsx";
import type { Samples } from "../samples.ts";

type ClusterPageProps = {
  readonly model: Model;
  readonly samples: Samples;
  readonly version: number;
  readonly now: number;
};

const NODES_LISTED = 10;

/** The nodes, their usage and events, and Raft. */
export function ClusterPage({ model, samples, version, now }: ClusterPageProps) {
  const [filter, setFilter] = useState("");
  const losses = useLosses(model, now);
  const all = peerRows(model);
  const isSingle = !hasPeers(model.status);
  const matching = all.filter((row) => isMatch(row, filter));
  const { rows, toggle } = useFirstRows(matching, NODES_LISTED, "nodes");
  return (
    <>
      <h1>Cluster</h1>
      <ClusterWarnings model={model} losses={losses} now={now} />
      <section aria-labelledby="usage">
        <h2 id="usage">Node usage</h2>
        {all.length <= NODES_LISTED ? null : (
          <NodeFilter rows={matching} filter={filter} onChange={setFilter} />
        )}
        <Nodes rows={rows} />
        {toggle}
      </section>
      {all.length > 1 && (
        <section aria-labelledby="cluster">
          <h2 id="cluster">Membership</h2>
          <PeerTable rows={rows} model={model} isSingle={isSingle} />
          {toggle}
          {!isSingle && <LogLine model={model} />}
        </section>
      )}
      {losses && <MachineLosses losses={losses} />}
      <ClusterEvents model={model} now={now} />
      {!isSingle && <RaftCharts samples={samples} version={version} />}
    </>
  );
}

function RaftCharts({ samples, version }: Pick<ClusterPageProps, "samples" | "version">) {
  return (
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

function LogLine({ model: { status, nodes } }: { readonly model: Model }) {
  if (status === null) return null;
  return (
    <p className="muted">
      {quorumOf(status, nodes.values()).text} · term {status.term} · commit{" "}
      {formatCount(status.commitIndex)}
    </p>
  );
}
