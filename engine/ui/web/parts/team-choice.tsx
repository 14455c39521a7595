import { useEffect } from "react";
import type { Viewer } from "../../../model/users/may-offer.ts";
import { teamNameOf, teamUser } from "../../../model/users/team-name.ts";
import { problemMessage, request } from "../request.ts";
import { toasts } from "../toasts.ts";
import { useRequest } from "../use-request.ts";

type Teams = { readonly teams: readonly { readonly name: string; readonly members: string[] }[] };

/** All tabs share the cookie, so all must show the choice. */
const CHANNEL = "nl-team";

/** Names the user, and lets a member act as one of their teams. */
export function TeamChoice({ viewer }: { readonly viewer: Viewer }) {
  const { user, role, person = user, shown } = viewer;
  const listed = useRequest<Teams>("/v1/teams", "").value?.teams ?? [];
  useEffect(() => {
    const channel = new BroadcastChannel(CHANNEL);
    channel.onmessage = () => location.reload();
    return () => channel.close();
  }, []);
  const teams = listed.filter(({ members }) => members.includes(person));
  const label = (name: string): string =>
    `${name === person ? name : `${person} as ${name}`}${name === user ? ` (${role})` : ""}`;
  // A session that a team's certificate opened has no personal credential to return to.
  if (teams.length === 0 || (person !== user && shown === "session")) {
    return <span className="viewer muted">{label(user)}</span>;
  }
  return (
    <select
      className="team"
      aria-label="Act as"
      value={user}
      onChange={({ target }) => void choose(target.value)}
    >
      {[person, ...teams.map(({ name }) => teamUser(name))].map((name) => (
        <option key={name} value={name}>
          {label(name)}
        </option>
      ))}
    </select>
  );
}

async function choose(user: string): Promise<void> {
  const chosen = await request("POST", `/team?name=${teamNameOf(user) ?? ""}`);
  if (chosen.ok) new BroadcastChannel(CHANNEL).postMessage(user);
  else toasts.show(problemMessage(chosen.error), "error");
}
