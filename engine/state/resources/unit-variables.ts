import { attemptId } from "../../model/ids.ts";
import type { JobSpec } from "../../model/job-spec.ts";
import { GPU_IDS_VARIABLE } from "../../model/node/gpus.ts";
import type { ClusterView, Job } from "../cluster-state.ts";
import { GPU } from "./claims.ts";
import { RESERVATION } from "./reservation.ts";

/** Adds the variables that list the units of the job's live attempt. */
export function withUnitVariables(view: ClusterView, { id, run }: Job, spec: JobSpec): JobSpec {
  if (run === null || (spec.gpus === "" && spec.reserve.length === 0)) return spec;
  const units = view.records(RESERVATION).get(attemptId(id, run.attempt))?.units ?? [];
  const variables = units
    .filter(({ ids }) => ids.length > 0)
    .map(({ name, ids }) => [variableOf(name), ids.join(",")]);
  return { ...spec, env: { ...spec.env, ...Object.fromEntries(variables) } };
}

const variableOf = (name: string): string =>
  name === GPU ? GPU_IDS_VARIABLE : `NL_RESOURCE_${name.toUpperCase().replaceAll("-", "_")}`;
