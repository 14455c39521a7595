import { commandLine } from "../../model/job-fields/item-rules.ts";
import { isListedAtStart } from "../../model/job-fields/items-from.ts";
import { JOB_FIELDS } from "../../model/job-fields/job-fields.ts";
import type { JobSpec } from "../../model/job-spec.ts";
import { wasDeclined } from "../../model/jobs/run-facts.ts";
import { TRACE_VARIABLE } from "../../model/jobs/trace-ids.ts";
import type { Change, ChangeKind } from "../../model/notes/change-text.ts";
import type { Attempt, ClusterView, Job } from "../../state/cluster-state.ts";
import { isArray } from "../../state/jobs/job-kinds.ts";
import { specOf } from "../../state/jobs/spec-of.ts";
import { SECRET, wasSetBetween } from "../../state/secrets/secret.ts";

export type JobPair = { readonly before: Job; readonly after: Job };

const NAMES_MAX = 10;

/** Fields that are a kind of their own, differ in every run, or cannot make a job fail. */
const SKIPPED_FIELDS: ReadonlySet<string> = new Set([
  ...["command", "entrypoint", "image", "env", "upload", "secrets"],
  ...["after", "labels", "notify", "priority", "description"],
]);

/** The differences that the replicated state shows, which excludes the files of the uploads. */
export function compareJobs(view: ClusterView, pair: JobPair): readonly Change[] {
  const [before, after] = [specOf(pair.before.spec), specOf(pair.after.spec)];
  const [first, second] = [lastAttempt(view, pair.before), lastAttempt(view, pair.after)];
  const isSameImage = before.image === after.image;
  // An array runs on many nodes.
  const hasNodes = before.array === null && after.array === null;
  const nodes = hasNodes && first && second ? [first.nodeId, second.nodeId] : [];
  const digests = [first?.imageDigest, second?.imageDigest].filter(Boolean);
  const variables = differingKeys(before.env, after.env).filter((key) => key !== TRACE_VARIABLE);
  const secrets = differingKeys(secretVariables(before), secretVariables(after));
  const reset = first && second ? resetSecrets(view, after, [first, second]) : [];
  return [
    ...changeIf("command", !Bun.deepEquals(commandLine(before), commandLine(after))),
    ...changeIf("image", !isSameImage),
    ...changeIf("image-digest", isSameImage && new Set(digests).size > 1),
    ...countedChange("variables", variables),
    ...countedChange("secrets", [...new Set([...secrets, ...reset])]),
    ...countedChange("fields", differingKeys(otherFields(before), otherFields(after))),
    ...changeIf("node", new Set(nodes).size > 1, nodes),
  ];
}

/** Empty without names. */
export const countedChange = (kind: ChangeKind, names: readonly string[]): readonly Change[] =>
  names.length === 0
    ? []
    : [{ kind, count: names.length, names: names.toSorted().slice(0, NAMES_MAX) }];

const changeIf = (kind: ChangeKind, differs: boolean, names: readonly string[] = []): Change[] =>
  differs ? [{ kind, count: 0, names }] : [];

/** The first element stands for an array. */
function lastAttempt(view: ClusterView, job: Job): Attempt | undefined {
  const [index = 0] = specOf(job.spec).array?.only ?? [];
  const run = isArray(job) ? view.element(job.id, index) : job;
  return run && view.attemptsOf(run.id).findLast((one) => !wasDeclined(one));
}

type Values = Readonly<Record<string, unknown>>;

const differingKeys = (before: Values, after: Values): readonly string[] =>
  Object.keys({ ...before, ...after }).filter((key) => !Bun.deepEquals(before[key], after[key]));

const secretVariables = ({ secrets }: JobSpec): Values => Object.groupBy(secrets, (s) => s.name);

function resetSecrets(
  view: ClusterView,
  { secrets }: JobSpec,
  attempts: readonly Attempt[],
): readonly string[] {
  const times = attempts.map(({ assignedAt }) => assignedAt);
  return secrets.flatMap(({ name }) => {
    const secret = view.records(SECRET).get(name);
    return secret && wasSetBetween(secret, Math.min(...times), Math.max(...times)) ? name : [];
  });
}

/** By their names in a job file, and without what the cluster or a partial rerun has changed. */
function otherFields(spec: JobSpec): Values {
  const { array, resources, submittedMemoryBytes } = spec;
  const submitted: Values = {
    ...spec,
    array: array === null || isListedAtStart(array) ? null : { ...array, only: [] },
    resources: { ...resources, memoryBytes: submittedMemoryBytes || resources.memoryBytes },
  };
  const fields = Object.entries(JOB_FIELDS).flatMap(([key, field]) =>
    "name" in field && !SKIPPED_FIELDS.has(field.name) ? [[field.name, submitted[key]]] : [],
  );
  return Object.fromEntries(fields);
}
