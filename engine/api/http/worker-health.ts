import { nlError } from "../../model/error-code.ts";
import { problemResponse } from "./problem.ts";
import type { WebApp } from "./web-app.ts";

const NO_LEADER = nlError(
  "no_leader",
  "this node cannot reach a leader and receives no jobs",
  "",
  1_000,
);
const NO_PAGES = nlError(
  "not_found",
  "this node is a worker: the dashboard, REST API and metrics are on the servers",
  "list the servers with nl node ls",
);

/** The only HTTP endpoint of a worker node: health checks for supervisors on its machine. */
export const workerHealth =
  (isLed: () => boolean): WebApp =>
  async (request) => {
    switch (new URL(request.url).pathname) {
      case "/health":
      case "/health/live":
        return new Response("OK\n");
      case "/ready":
      case "/health/ready":
        return isLed() ? new Response("READY\n") : problemResponse(NO_LEADER);
      default:
        return problemResponse(NO_PAGES);
    }
  };
