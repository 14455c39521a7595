import { useSyncExternalStore } from "react";
import { currentPath, withBasePath } from "./base-path.ts";

/** The current route. It is stored entirely in the URL, so links and the back button work. */
export type Route =
  | { readonly view: "overview" }
  | { readonly view: "cluster" }
  | { readonly view: "node"; readonly id: string }
  | { readonly view: "jobs"; readonly filter: string }
  | { readonly view: "job"; readonly id: string }
  | { readonly view: "flows"; readonly filter: string }
  /** `step` selects the step whose output is shown. */
  | { readonly view: "flow"; readonly id: string; readonly step?: string }
  | { readonly view: "timeline"; readonly query: TimelineQuery }
  | { readonly view: "schedule"; readonly name: string }
  | { readonly view: "schedules"; readonly search?: string; readonly status?: string }
  | { readonly view: "submit" }
  /** A page of the manual. */
  | { readonly view: "help"; readonly topic: string };

const TIMELINE_KEYS = ["since", "until", "name", "node"] as const;

/** Parameters of `GET /v1/timeline`. */
export type TimelineQuery = Readonly<Partial<Record<(typeof TIMELINE_KEYS)[number], string>>>;

const FIRST_TOPIC = "getting-started";

export function parseRoute(path: string, search: string): Route {
  const [first = "", second = ""] = path.split("/").filter(Boolean);
  const id = decoded(second);
  const parameter = (name: string): string => new URLSearchParams(search).get(name) ?? "";
  switch (first) {
    case "jobs":
      return id === "" ? { view: "jobs", filter: parameter("q") } : { view: "job", id };
    case "flows":
      if (id === "") return { view: "flows", filter: parameter("q") };
      return { view: "flow", id, step: parameter("step") };
    case "schedules":
      if (id !== "") return { view: "schedule", name: id };
      return { view: "schedules", search: parameter("q"), status: parameter("status") };
    case "nodes":
      return id === "" ? { view: "cluster" } : { view: "node", id };
    case "timeline": {
      const query = Object.fromEntries(TIMELINE_KEYS.map((key) => [key, parameter(key)]));
      return { view: "timeline", query };
    }
    case "help":
      return { view: "help", topic: id || FIRST_TOPIC };
    default:
      return first === "submit" ? { view: "submit" } : { view: "overview" };
  }
}

/** A malformed escape stays as it was typed, so that the page can report an unknown name. */
function decoded(part: string): string {
  try {
    return decodeURIComponent(part);
  } catch {
    return part;
  }
}

/** `?name=value` for the parameters that have a value; empty if none has. */
export function queryString(parameters: Readonly<Record<string, string | undefined>>): string {
  const given = Object.entries(parameters).flatMap(([key, value]) => (value ? [[key, value]] : []));
  return given.length === 0 ? "" : `?${new URLSearchParams(given)}`;
}

export function routePath(route: Route): string {
  switch (route.view) {
    case "overview":
      return "/";
    case "cluster":
      return "/nodes";
    case "node":
      return `/nodes/${encodeURIComponent(route.id)}`;
    case "timeline":
      return `/timeline${queryString(route.query)}`;
    case "schedules":
      return `/schedules${queryString({ q: route.search, status: route.status })}`;
    case "schedule":
      return `/schedules/${encodeURIComponent(route.name)}`;
    case "flows":
      return `/flows${queryString({ q: route.filter })}`;
    case "flow":
      return `/flows/${encodeURIComponent(route.id)}${queryString({ step: route.step })}`;
    case "submit":
      return "/submit";
    case "help":
      return `/help/${encodeURIComponent(route.topic)}`;
    case "job":
      return `/jobs/${encodeURIComponent(route.id)}`;
    case "jobs":
      return `/jobs${queryString({ q: route.filter })}`;
    default:
      return route satisfies never;
  }
}

const MOVED = "nl-moved";

/** `replace` overwrites the current history entry, for example while a filter is typed. */
export function go(route: Route, replace = false): void {
  const path = withBasePath(routePath(route));
  if (replace) history.replaceState(null, "", path);
  else {
    const rows = document.querySelector(`.${ROWS}`)?.scrollTop ?? 0;
    history.replaceState({ rows }, "");
    history.pushState(null, "", path);
    scrollTo(0, 0);
  }
  dispatchEvent(new Event(MOVED));
}

/** The class of a scrollable list whose position is restored when the user navigates back. */
export const ROWS = "rows";

export const rowsBefore = (): number =>
  (history.state as { readonly rows?: number } | null)?.rows ?? 0;

const subscribe = (listener: () => void): (() => void) => {
  for (const event of [MOVED, "popstate"]) addEventListener(event, listener);
  return () => {
    for (const event of [MOVED, "popstate"]) removeEventListener(event, listener);
  };
};

export function useRoute(): Route {
  const address = useSyncExternalStore(subscribe, currentPath);
  const [path = "", search = ""] = address.split("?", 2);
  return parseRoute(path, search);
}
