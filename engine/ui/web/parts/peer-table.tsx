import type { Node } from "../../../client/client.ts";
import { HOST_LABEL } from "../../../model/jobs/constraints.ts";
import { ownerName } from "../../../model/node/personal-node.ts";
import { formatBytes, formatCount } from "../../view/format.ts";
import type { Model } from "../../view/model.ts";
import {
  type PeerRow,
  peerRole,
  roundTripText,
  statusText,
  statusTone,
} from "../../view/peer-rows.ts";
import { drain, makeLeader, undrain } from "../actions.ts";
import { Allowed } from "../allowed.tsx";
import { openQuestion } from "./confirm.tsx";
import { Link } from "./link.tsx";

type PeerTableProps = {
  readonly rows: readonly PeerRow[];
  readonly model: Model;
  /** A single server replicates nothing, so the columns for that are left out. */
  readonly isSingle: boolean;
};

/** Column titles and their CSS classes, which right-align numbers and hide columns when narrow. */
const COLUMNS = {
  Node: "",
  Role: "role",
  Status: "",
  Slots: "slots",
  Lag: "number few",
  RTT: "number few",
  Capacity: "spare",
  Version: "spare",
  "": "actions",
};

/** The node table: each node's Raft role, replication progress and worker capacity. */
export function PeerTable({ rows, model, isSingle }: PeerTableProps) {
  const columns = Object.entries(COLUMNS).filter(
    ([title]) => !isSingle || !["Lag", "RTT"].includes(title),
  );
  return (
    <div className="wide card">
      <table className="peers">
        <caption className="hidden">Nodes</caption>
        <thead>
          <tr>
            {columns.map(([title, kind]) => (
              <th key={title} scope="col" className={kind}>
                {title === "" ? <span className="hidden">Actions</span> : title}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {rows.map((row) => (
            <PeerLine key={row.id} row={row} model={model} isSingle={isSingle} />
          ))}
        </tbody>
      </table>
    </div>
  );
}

type PeerLineProps = { readonly row: PeerRow; readonly model: Model };

function PeerLine({ row, model, isSingle }: PeerLineProps & Pick<PeerTableProps, "isSingle">) {
  const { id, peer, node } = row;
  const role = peerRole(row);
  const isKnown = peer?.known === true && peer.matchIndex > 0;
  return (
    <tr>
      <th scope="row">
        <Link to={{ view: "node", id }}>{id}</Link>
        {node === null ? null : <small className="muted"> {node.labels[HOST_LABEL] ?? ""}</small>}
      </th>
      <td className={`role tone-${role.tone}`}>
        <span aria-hidden="true">{role.glyph}</span> {role.word}
        {node?.owner ? <small className="muted"> {ownerName(node)}</small> : null}
      </td>
      <td className={`tone-${statusTone(row)}`}>{statusText(row)}</td>
      <td className="slots">{node === null ? "-" : <Slots node={node} />}</td>
      {!isSingle && <td className="number few">{isKnown ? formatCount(peer.lag) : "-"}</td>}
      {!isSingle && <td className="number few">{roundTripText(peer)}</td>}
      <td className="muted spare">{node === null ? "" : machineText(node)}</td>
      <td className="muted spare">{node?.version ?? ""}</td>
      <td className="actions">
        <NodeActions row={row} model={model} />
      </td>
    </tr>
  );
}

export function NodeActions({ row: { id, node, peer, status, isLeader }, model }: PeerLineProps) {
  const isReady = node === null || node.eligibility === "ready" || node.eligibility === "";
  // A draining or full server would hand leadership on.
  const mayLead = !isLeader && peer?.role === "follower" && isReady && !node?.lowDisk;
  return (
    <>
      <Allowed to="Nodes.DrainNode" owner={node?.owner ?? ""}>
        {isReady ? (
          <button
            type="button"
            onClick={() => openQuestion.set(drain(id, node?.running ?? 0, model))}
          >
            Drain<span className="hidden"> {id}</span>
          </button>
        ) : (
          <button type="button" onClick={() => undrain(id)}>
            Undrain<span className="hidden"> {id}</span>
          </button>
        )}
        {status === "failing" && (
          <button type="button" onClick={() => undrain(id)}>
            Clear failures<span className="hidden"> of {id}</span>
          </button>
        )}
      </Allowed>
      {mayLead ? (
        <Allowed to="Cluster.TransferLeader">
          <button type="button" onClick={() => openQuestion.set(makeLeader(id))}>
            Make leader<span className="hidden">: {id}</span>
          </button>
        </Allowed>
      ) : null}
    </>
  );
}

const machineText = ({ cpuMillis, memoryBytes }: Node): string =>
  `${cpuMillis / 1000} CPUs, ${formatBytes(memoryBytes)}`;

const BOXES_MAX = 16;

/** One box per task slot. Nodes with many slots show a number instead. */
function Slots({ node }: { readonly node: Node }) {
  const used = node.running + node.assigned;
  const boxes = node.slots > BOXES_MAX ? [] : Array.from({ length: node.slots }, (_, at) => at);
  return (
    <span className="boxes">
      {boxes.map((at) => (
        <i key={at} className={at < used ? "used" : undefined} />
      ))}
      <span>
        {used} of {node.slots}
      </span>
    </span>
  );
}
