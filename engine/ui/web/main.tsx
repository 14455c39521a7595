import { createRoot } from "react-dom/client";
import { zoneRules } from "../../lib/time/zone-rules.ts";
import { adoptZoneTable, type ZoneTable } from "../../lib/time/zone-table.ts";
import { hasInvitation } from "../../model/users/invitation.ts";
import { App } from "./app.tsx";
import { currentPath } from "./base-path.ts";
import { ignoreDoubleClicks } from "./double-clicks.ts";
import { Live } from "./live.ts";
import { InvitationPage } from "./pages/invitation-page.tsx";
import { request } from "./request.ts";
import { Sampler } from "./samples.ts";
import "uplot/dist/uPlot.min.css";
import "./style.css";
import "./reports.css";

/** Entry point of the dashboard. */
const ZONES_POLL_MILLIS = 60_000;

const live = new Live();
const sampler = new Sampler();
live.subscribe(() => {
  const { status, updatedAt } = live.model;
  if (status !== null) sampler.take(status, updatedAt);
});
// A link that is pasted into an open tab changes only the fragment.
addEventListener("hashchange", () => hasInvitation(location.hash) && location.reload());
ignoreDoubleClicks();

const root = document.getElementById("root");
if (hasInvitation(location.hash)) {
  if (root !== null) createRoot(root).render(<InvitationPage />);
} else {
  live.start(currentPath() === "/");
  setInterval(loadZones, ZONES_POLL_MILLIS);
  void loadZones().then(() => {
    if (root !== null) createRoot(root).render(<App live={live} samples={sampler.samples} />);
  });
}

async function loadZones(): Promise<void> {
  const answer = await request<ZoneTable>("GET", `/v1/time-zones?known=${zoneRules().version}`);
  if (answer.ok) adoptZoneTable(answer.value);
}
