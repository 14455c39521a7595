import { CHECKS } from "../../engine/documents/checks.ts";

/** An `accept` with which the cluster takes every valid graph, so that the models can run them all. */
export const ACCEPTED_ERRORS = Object.entries(CHECKS)
  .flatMap(([name, { kind }]) => (kind === "error" || kind === "failure" ? name : []))
  .sort()
  .join();
