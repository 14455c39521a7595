import type { Node } from "../../../client/client.ts";
import { HOST_LABEL } from "../../../model/jobs/constraints.ts";
import { ownerName } from "../../../model/node/personal-node.ts";
import { nodeNotes } from "../../view/node-notes.ts";
import { peerRole, peerRows, statusText, statusTone } from "../../view/peer-rows.ts";
import { JobTable } from "../parts/job-table.tsx";
import { Link } from "../parts/link.tsx";
import { NodeUsage } from "../parts/node-usage.tsx";
import { NodeActions } from "../parts/peer-table.tsx";
import { EmptyPage } from "./empty-page.tsx";
import type { DetailPageProps } from "./job-page.tsx";
import { PeriodChart } from "./timeline-page.tsx";

/** One node: its usage, its properties, what runs on it and what ran in the last day. */
export function NodePage({ model, id, now }: DetailPageProps) {
  const row = peerRows(model).find((one) => one.id === id);
  if (row === undefined) {
    return (
      <EmptyPage title={`Node ${id}`}>
        {model.connection.kind === "attached" ? "The cluster has no such node." : "Loading …"}
      </EmptyPage>
    );
  }
  const { node } = row;
  const role = peerRole(row);
  const jobs = [...model.jobs.values()].filter(
    ({ nodeId, state }) => nodeId === id && (state === "running" || state === "assigned"),
  );
  // The list has one row per array, which belongs to no node.
  const elements = (node?.running ?? 0) + (node?.assigned ?? 0) - jobs.length;
  return (
    <>
      <header className="title">
        <h1>Node {id}</h1>
        <span className={`tone-${role.tone}`}>
          <span aria-hidden="true">{role.glyph}</span> {role.word}
        </span>
        <span className={`tone-${statusTone(row)}`}>{statusText(row)}</span>
        <span className="actions">
          <NodeActions row={row} model={model} />
        </span>
      </header>
      {node === null ? null : <Details node={node} now={now} />}
      <section aria-labelledby="running">
        <h2 id="running">Running</h2>
        {jobs.length === 0 ? null : (
          <JobTable jobs={jobs} facts={{ ...model, now }} label="Table of running jobs" />
        )}
        <p className="muted">
          {elements > 0 ? `Array elements on this node: ${elements}. ` : ""}
          {elements <= 0 && jobs.length === 0 ? "No job is running. " : ""}
          <Link to={{ view: "jobs", filter: `node:${id}` }}>All jobs of {id}</Link>
        </p>
      </section>
      <section aria-labelledby="day">
        <h2 id="day">Last 24 hours</h2>
        <PeriodChart query={{ node: id }} now={now} />
      </section>
    </>
  );
}

function Details({ node, now }: { readonly node: Node; readonly now: number }) {
  // Labels that start with "nl." describe the node to the scheduler, and no user set them.
  const labels = Object.entries(node.labels)
    .filter(([key]) => !key.startsWith("nl."))
    .map(([key, value]) => `${key}=${value}`);
  const facts = {
    Slots: `${node.running + node.assigned} of ${node.slots} in use`,
    Drivers: node.drivers.join(", "),
    Labels: labels.join(" "),
    ...(node.owner && { Owner: ownerName(node) }),
    Host: node.labels[HOST_LABEL] ?? "",
    Address: node.rpcAddress,
    Version: node.version,
  };
  return (
    <>
      {nodeNotes([node], now).map((note) => (
        <p key={note} className="why">
          {note}
        </p>
      ))}
      <div className="meters card">
        <NodeUsage node={node} />
      </div>
      <dl className="facts card">
        {Object.entries(facts).map(([name, value]) => (
          <div key={name}>
            <dt>{name}</dt>
            <dd>{value || "none"}</dd>
          </div>
        ))}
      </dl>
    </>
  );
}
