import { nlError } from "../../model/error-code.ts";
import { problemResponse } from "./problem.ts";
import type { WebApp } from "./web-app.ts";

const NO_LEADER = nlError("no_leader", "no leader answers this node: it gets no work", "", 1_000);
const NO_PAGES = nlError(
  "not_found",
  "this node only works: pages, REST and metrics are at the servers",
  "nl node ls names them",
);

/** All that a node that only works says over HTTP, to supervisors on its machine. */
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
