import { nameOf, stateTone } from "../view/job-rows.ts";
import type { Model } from "../view/model.ts";
import type { Route } from "./route.ts";

const NAMES: Readonly<Record<Route["view"], string>> = {
  overview: "Overview",
  node: "Node",
  flows: "Flows",
  timeline: "Timeline",
  schedule: "Schedule",
  jobs: "Jobs",
  job: "Job",
  flow: "Flow",
  schedules: "Schedules",
  submit: "Submit",
  help: "Manual",
};

function pageName(place: Route): string {
  if (place.view === "node") return `${NAMES.node} ${place.id}`;
  return place.view === "schedule" ? `${NAMES.schedule} ${place.name}` : NAMES[place.view];
}

/** The favicon: shows the open job's state, or a cluster problem. */
export function iconOf(place: Route, { jobs, connection, status }: Model): string {
  if (connection.kind === "reconnecting") return "icon-warn";
  if (status?.leaderId === "") return "icon-error";
  const job = place.view === "job" ? jobs.get(place.id) : undefined;
  const tone = job === undefined ? "" : stateTone(job).tone;
  return ["live", "ok", "warn", "error"].includes(tone) ? `icon-${tone}` : "icon";
}

/** The tab title. It includes a job's state, so the user can watch it from another tab. */
export function titleOf(place: Route, { jobs, clusterName }: Model): string {
  const job = place.view === "job" ? jobs.get(place.id) : undefined;
  const what = job === undefined ? pageName(place) : `${stateTone(job).glyph} ${nameOf(job)}`;
  return clusterName === "" ? `${what} · nl` : `${what} · nl ${clusterName}`;
}
