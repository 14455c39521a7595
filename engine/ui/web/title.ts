import { jobTitle, stateTone } from "../view/job-rows.ts";
import type { Model } from "../view/model.ts";
import type { Route } from "./route.ts";

function pageName(route: Route): string {
  if (route.view === "help") return "Manual";
  if (route.view === "node") return `Node ${route.id}`;
  if (route.view === "schedule") return `Schedule ${route.name}`;
  return route.view.charAt(0).toUpperCase() + route.view.slice(1);
}

/** The favicon: shows the open job's state, or a cluster problem. */
export function pageIcon(route: Route, { jobs, connection, status }: Model): string {
  if (connection.kind === "reconnecting") return "icon-warn";
  if (status?.leaderId === "") return "icon-error";
  const job = route.view === "job" ? jobs.get(route.id) : undefined;
  const tone = job === undefined ? "" : stateTone(job).tone;
  return ["live", "ok", "warn", "error"].includes(tone) ? `icon-${tone}` : "icon";
}

/** The tab title. It includes a job's state, so the user can watch it from another tab. */
export function pageTitle(route: Route, { jobs, clusterName }: Model): string {
  const job = route.view === "job" ? jobs.get(route.id) : undefined;
  const what = job === undefined ? pageName(route) : `${stateTone(job).glyph} ${jobTitle(job)}`;
  return clusterName === "" ? `${what} · nl` : `${what} · nl ${clusterName}`;
}
