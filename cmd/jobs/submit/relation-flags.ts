import type { ArgsDef } from "citty";
import type { Client } from "../../../engine/client/client.ts";
import { type Dependency, type JobSpec, WHENS } from "../../../engine/model/job-spec.ts";
import type { Invocation } from "../../cli/invocation.ts";
import { UsageError } from "../../cli/usage-error.ts";
import { idOf } from "./id-of.ts";
import { oneOf, type SpecChange } from "./spec-values.ts";

/** Flags for what a job has to do with others. */
export const RELATION_ARGS = {
  after: {
    type: "string",
    valueHint: "ID[:any]",
    description:
      "Start after this job succeeds, fails (:failure) or finishes (:any); may be repeated",
  },
  array: {
    type: "string",
    valueHint: "N",
    description: "Run an array of N elements, each with its own NL_ARRAY_INDEX",
  },
  "max-parallel": {
    type: "string",
    valueHint: "N",
    description: "Maximum array elements running at once",
  },
  concurrency: {
    type: "string",
    valueHint: "KEY",
    description: "Concurrency key; only one job with the same key runs at a time",
  },
} as const satisfies ArgsDef;

export const RELATION_REPEAT: readonly string[] = ["after"];

const ARRAY_MAX = 100_000;

export function relationFlags(invocation: Invocation): SpecChange {
  const after = invocation.list("after").map(dependencyOf);
  const count = invocation.integer("array", 1, ARRAY_MAX);
  const maxParallel = invocation.integer("max-parallel", 0, ARRAY_MAX);
  const key = invocation.text("concurrency");
  return (spec) => {
    const array =
      count === null ? spec.array : { maxParallel: 0, items: [], only: [], ...spec.array, count };
    if (array === null && maxParallel !== null) {
      throw new UsageError("--max-parallel says something of an array only", "--array 200");
    }
    return {
      ...spec,
      after: [...spec.after, ...after],
      array: array === null || maxParallel === null ? array : { ...array, maxParallel },
      concurrency: key === null ? spec.concurrency : { overlap: "queue", ...spec.concurrency, key },
    };
  };
}

function dependencyOf(text: string): Dependency {
  const colon = text.lastIndexOf(":");
  if (colon < 0) return { job: text, when: "success" };
  return { job: text.slice(0, colon), when: oneOf("after", text.slice(colon + 1), WHENS) ?? "any" };
}

/** Names and beginnings of ids become ids: the cluster takes nothing else. */
export async function withFullIds(
  spec: JobSpec,
  client: Pick<Client, "listJobs" | "getFlow" | "getJob">,
): Promise<JobSpec> {
  if (spec.after.length === 0) return spec;
  const after = spec.after.map(async ({ job, when }) => ({ job: await idOf(client, job), when }));
  return { ...spec, after: await Promise.all(after) };
}
