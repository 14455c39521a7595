/**
 * The path under which a reverse proxy serves the dashboard, such as `/nl`; empty without one. The
 * page loads its script from `assets/`, by a relative URL.
 */
const BASE_PATH = basePath();

/** The URL of a node's path, such as `/v1/jobs`. Every link, request and event stream needs it. */
export const withBasePath = (path: string): string => BASE_PATH + path;

/** The path and query of the current page, as the node knows them. */
export const currentPath = (): string =>
  location.pathname.slice(BASE_PATH.length) + location.search;

function basePath(): string {
  const script = globalThis.document?.querySelector<HTMLScriptElement>("script[type=module]");
  return script ? new URL("..", script.src).pathname.slice(0, -1) : "";
}
