import { useSyncExternalStore } from "react";
import { currentPath, urlOf } from "./base-path.ts";

/** The current route. It is stored entirely in the URL, so links and the back button work. */
export type Route =
  | { readonly view: "cluster" }
  | { readonly view: "jobs"; readonly filter: string }
  | { readonly view: "job"; readonly id: string }
  | { readonly view: "flow"; readonly id: string }
  | { readonly view: "schedules" }
  | { readonly view: "submit" }
  /** A page of the manual. */
  | { readonly view: "help"; readonly topic: string };

const FIRST_TOPIC = "getting-started";

export function routeOf(path: string, search: string): Route {
  const [first = "", second = ""] = path.split("/").filter(Boolean);
  if (first === "jobs" && second !== "") return { view: "job", id: decodeURIComponent(second) };
  if (first === "flows") return { view: "flow", id: decodeURIComponent(second) };
  if (first === "schedules") return { view: "schedules" };
  if (first === "jobs") {
    return { view: "jobs", filter: new URLSearchParams(search).get("q") ?? "" };
  }
  if (first === "help") return { view: "help", topic: second === "" ? FIRST_TOPIC : second };
  return first === "submit" ? { view: "submit" } : { view: "cluster" };
}

export function pathOf(place: Route): string {
  switch (place.view) {
    case "cluster":
      return "/";
    case "schedules":
      return "/schedules";
    case "flow":
      return `/flows/${encodeURIComponent(place.id)}`;
    case "submit":
      return "/submit";
    case "help":
      return `/help/${encodeURIComponent(place.topic)}`;
    case "job":
      return `/jobs/${encodeURIComponent(place.id)}`;
    case "jobs":
      return place.filter === "" ? "/jobs" : `/jobs?${new URLSearchParams({ q: place.filter })}`;
    default:
      return place satisfies never;
  }
}

const MOVED = "nl-moved";

/** `replace` overwrites the current history entry, for example while a filter is typed. */
export function go(place: Route, replace = false): void {
  const path = urlOf(pathOf(place));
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
  return routeOf(path, search);
}
