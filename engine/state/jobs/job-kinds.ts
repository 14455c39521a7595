import type { Job } from "../cluster-state.ts";
import { specOf } from "./spec-of.ts";

export const isElement = ({ links }: Pick<Job, "links">): boolean =>
  links !== null && links.array !== "";

/** An element has the spec of its array, but is a single job. */
export const isArray = (job: Job): boolean => specOf(job.spec).array !== null && !isElement(job);

export const isSkipped = ({ reason }: Pick<Job, "reason">): boolean => reason === "skipped";
