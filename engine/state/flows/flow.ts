import { PIPELINES_LEVEL, V1_LEVEL } from "../../model/feature-level.ts";
import type { JobId, UnixMillis } from "../../model/ids.ts";
import type { ClusterView } from "../cluster-state.ts";
import type { FieldsOf } from "../store/later-fields.ts";
import { type Field, flag, later, list, number, text, word } from "../store/record-fields.ts";
import { recordKind } from "../store/record-kind.ts";
import { type FlowProgress, PROGRESS_FIELD } from "./flow-progress.ts";

/** Jobs that were submitted together, with dependencies among them. */
export type Flow = {
  readonly id: string;
  readonly name: string;
  readonly submittedAt: UnixMillis;
  readonly principal: string;
  /** The schedule that submitted it; empty if a user did. */
  readonly schedule: string;
  readonly jobs: readonly FlowMember[];
  /** Null for a flow that was submitted below `PIPELINES_LEVEL`, which keeps the earlier rules. */
  readonly progress: FlowProgress | null;
  readonly description: string;
  /** It tries one step, apart from the run that gave it its inputs. */
  readonly isStepTrial: boolean;
};

export type FlowMember = { readonly name: string; readonly jobId: JobId };

const name = text();
const jobId = text<JobId>();

const member: Field<FlowMember> = {
  write(writer, value) {
    name.write(writer, value.name);
    jobId.write(writer, value.jobId);
  },
  read: (reader) => ({ name: name.read(reader), jobId: jobId.read(reader) }),
  feed: (hasher, value) => hasher.texts([value.name, value.jobId]),
  since: null,
};

const fields: FieldsOf<Flow> = {
  id: text(),
  name: text(),
  submittedAt: number(),
  principal: word(),
  schedule: text(),
  jobs: list(member),
  progress: PROGRESS_FIELD,
  description: later<string>(V1_LEVEL, "", text()),
  isStepTrial: later<boolean>(V1_LEVEL, false, flag()),
};

/** The oldest flows are evicted. Their jobs follow the normal retention rules. */
export const FLOW = recordKind<Flow>({
  name: "flow",
  number: 24,
  level: 3,
  deletion: { newestKept: "flows" },
  isRestored: true,
  fields,
});

/**
 * The current version of a flow that has not finished, which newer flows must not evict. `FLOW` is
 * written only when the flow is submitted and when it finishes.
 */
export const RUNNING_FLOW = recordKind<Flow>({
  name: "running-flow",
  number: 40,
  level: PIPELINES_LEVEL,
  deletion: "by-command",
  isRestored: true,
  fields,
});

/** Records below `V1_LEVEL` have no description. */
export const storedDescription = ({ featureLevel }: ClusterView, description = ""): string =>
  featureLevel >= V1_LEVEL ? description : "";

export const flowById = (view: Pick<ClusterView, "records">, id: string): Flow | undefined =>
  view.records(RUNNING_FLOW).get(id) ?? view.records(FLOW).get(id);

/** Newest first. */
export function allFlows(view: Pick<ClusterView, "records">): readonly Flow[] {
  const flows = new Map([...view.records(FLOW), ...view.records(RUNNING_FLOW)]);
  return [...flows.values()].sort((a, b) => a.submittedAt - b.submittedAt).reverse();
}
