import { useContext } from "react";
import { isLoopback } from "../../../model/node/is-loopback.ts";
import { withoutPersonal } from "../../../model/node/personal-node.ts";
import { pauseText } from "../../../model/notes/pause-text.ts";
import { mayOffer } from "../../../model/users/may-offer.ts";
import type { Model } from "../../view/model.ts";
import { isSingleServer } from "../../view/peer-rows.ts";
import { CurrentUser } from "../allowed.tsx";
import { currentPath } from "../base-path.ts";
import type { Route } from "../route.ts";
import { Link } from "./link.tsx";
import { TeamChoice } from "./team-choice.tsx";

type TopBarProps = {
  readonly model: Model;
  readonly route: Route;
  readonly now: number;
  readonly onHelp: () => void;
  readonly onSignOut: () => void;
};

/** Each tab's label, its target, and the page with details that also belongs to it. */
const TABS: readonly (readonly [string, Route, Route["view"]?])[] = [
  ["Overview", { view: "overview" }],
  ["Jobs", { view: "jobs", filter: "" }, "job"],
  ["Flows", { view: "flows", filter: "" }, "flow"],
  ["Schedules", { view: "schedules" }, "schedule"],
  ["Timeline", { view: "timeline", query: {} }],
  ["Cluster", { view: "cluster" }, "node"],
  ["Submit", { view: "submit" }],
  ["Manual", { view: "help", topic: "getting-started" }],
];

/** The navigation bar and the connection status. */
export function TopBar({ model, route, now, onHelp, onSignOut }: TopBarProps) {
  const viewer = useContext(CurrentUser);
  const tabs = TABS.filter(
    ([, { view }]) => view !== "submit" || mayOffer(viewer, "Jobs.SubmitJob"),
  );
  return (
    <>
      <header className="bar">
        <Link to={{ view: "overview" }} className="brand">
          nl <span>{model.clusterName}</span>
        </Link>
        <nav aria-label="Pages">
          {tabs.map(([label, to, details]) => (
            <Link key={label} to={to} current={route.view === to.view || route.view === details}>
              {label}
            </Link>
          ))}
        </nav>
        <Connection model={model} />
        {viewer && <TeamChoice viewer={viewer} />}
        <button type="button" onClick={onSignOut}>
          Sign out
        </button>
        <button type="button" onClick={onHelp} aria-label="Keyboard shortcuts">
          ?
        </button>
      </header>
      {model.status?.pause && (
        <div className="stale" role="status">
          No job starts: the cluster was {pauseText(model.status.pause, now)}
        </div>
      )}
      <Stale model={model} now={now} />
    </>
  );
}

function Connection({ model: { connection, status } }: { readonly model: Model }) {
  switch (connection.kind) {
    case "attached": {
      const leader = status?.leaderId ?? "";
      return (
        <span className="connection">
          <span className="tone-live">● live</span> via {connection.nodeId}
          {!isSingleServer(status) && (
            <span className="more">{leader === "" ? ", no leader" : `, leader ${leader}`}</span>
          )}
        </span>
      );
    }
    case "refused":
      return <span className="connection tone-error">✗ rejected</span>;
    default:
      return <span className="connection tone-warn">◌ connecting</span>;
  }
}

const TIMEOUT_MILLIS = 2_000;

/** Shown when the serving node is unreachable. Links to the same page on other known nodes. */
function Stale({ model, now }: { readonly model: Model; readonly now: number }) {
  const { connection, nodes } = model;
  if (connection.kind !== "reconnecting" || now - connection.since < TIMEOUT_MILLIS) return null;
  const others = withoutPersonal(nodes.values()).flatMap(({ id, labels, roles, httpAddress }) => {
    const remote =
      roles.includes("server") && !isLoopback(httpAddress) ? `https://${httpAddress}` : "";
    const address = isLoopback(location.host) ? (labels["nl.web"] ?? "") : remote;
    return address === "" || address === location.origin ? [] : [{ id, address }];
  });
  const here = currentPath();
  return (
    <div className="stale lost" role="alert">
      This node is not responding ({connection.reason}). The data is{" "}
      {Math.round((now - connection.since) / 1000)} s old.
      {others.length === 0 ? null : " Switch to another node: "}
      {others.map(({ id, address }) => (
        <a key={id} href={address + here}>
          {id}
        </a>
      ))}
    </div>
  );
}
