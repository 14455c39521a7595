import { err, ok, type Result } from "../../lib/result.ts";
import { FLOW_JOBS_MAX, type JobSpec } from "../../model/job-spec.ts";
import { namedResults } from "../../model/jobs/named-results.ts";
import { resultVariable } from "../../model/jobs/variable-name.ts";
import type { ClusterView, Job } from "../../state/cluster-state.ts";
import { specOf } from "../../state/jobs/spec-of.ts";
import { dependentOf, type Source } from "../../state/lineage/dependency-runs.ts";
import type { Situation } from "./availability.ts";
import { partAvailability } from "./input-obstacle.ts";
import { type JobInput, jobSources, producerJob, sourceInput } from "./job-inputs.ts";

/** A result is stored with its job's files, and fetching them must stay cheap if nothing names it. */
const UNNAMED_BYTES_MAX = 64 * 1024 * 1024;
const UNNAMED_ELEMENTS_MAX = 100;

type Ancestor = { readonly source: Source; readonly producer: Job };

type Ancestors = {
  /** By variable. The direct dependencies hide them, and nearer ones hide the others. */
  readonly withResult: ReadonlyMap<string, Ancestor>;
  readonly direct: ReadonlySet<string>;
  readonly hasDeleted: boolean;
};

/**
 * The results of the steps before a job's dependencies, as inputs without files. Only those that the
 * job names are required. The error says why one of these cannot arrive.
 */
export function indirectResults(
  situation: Situation,
  job: Job,
): Result<readonly JobInput[], string> {
  const { withResult, direct, hasDeleted } = ancestorsOf(situation.view, job);
  if (withResult.size === 0 && !hasDeleted) return ok([]);
  const spec = specOf(job.spec);
  const named = namedResults(spec);
  const needed = handlesFailure(spec) ? new Set<string>() : named.needed;
  const lost = hasDeleted && [...needed].find((one) => !withResult.has(one) && !direct.has(one));
  if (lost)
    return err(
      `${lost} is not set, because an earlier step has been deleted: rerun the whole flow`,
    );
  const inputs: JobInput[] = [];
  for (const [variable, ancestor] of withResult) {
    if (variable in spec.env) continue;
    const input = resultInput(situation, ancestor, named.all.has(variable));
    if (input !== null) inputs.push(input);
    else if (needed.has(variable)) return err(incompleteText(variable, ancestor));
  }
  return ok(inputs);
}

/** Such a step must start whatever has become of the earlier ones. */
const handlesFailure = ({ isFinally, after }: JobSpec): boolean =>
  isFinally || after.some(({ when }) => when === "failure" || when === "any");

const incompleteText = (variable: string, { producer }: Ancestor): string =>
  `${variable} is not set, because ${specOf(producer.spec).name} has not completed: ` +
  `rerun that step, or write \${${variable}:-DEFAULT}`;

function ancestorsOf(view: ClusterView, job: Job): Ancestors {
  const nearest = jobSources(view, job).flatMap((source) => producerJob(source) ?? []);
  const direct = new Set(nearest.filter(hasResult).map(variableOf));
  const sources = earlierSources(view, nearest);
  const withResult = new Map<string, Ancestor>();
  for (const source of sources) {
    const producer = producerJob(source);
    if (producer && hasResult(producer) && !direct.has(variableOf(producer)))
      withResult.getOrInsert(variableOf(producer), { source, producer });
  }
  return { withResult, direct, hasDeleted: sources.some((source) => !producerJob(source)) };
}

/** What these steps and their ancestors have followed, nearest first. */
function earlierSources(view: ClusterView, nearest: readonly Job[]): readonly Source[] {
  const steps = new Map(nearest.map((step) => [step.id, step]));
  const found: Source[] = [];
  // The loop also visits what it adds.
  for (const step of steps.values()) {
    // Flows that follow each other have more ancestors than one flow can.
    if (steps.size > FLOW_JOBS_MAX) break;
    const sources = dependentOf(view, step).isStep ? jobSources(view, step) : [];
    found.push(...sources);
    for (const producer of sources.flatMap((source) => producerJob(source) ?? []))
      steps.set(producer.id, producer);
  }
  return found;
}

const hasResult = ({ spec }: Job): boolean => specOf(spec).result !== "";
const variableOf = ({ id, spec }: Job): string => resultVariable(specOf(spec).name || id);

/** Null if the ancestor has not completed, or is not worth fetching. */
function resultInput(
  situation: Situation,
  { source, producer }: Ancestor,
  isNamed: boolean,
): JobInput | null {
  if (!isNamed && (specOf(producer.spec).array?.count ?? 0) > UNNAMED_ELEMENTS_MAX) return null;
  const whole = sourceInput(situation.view, source, { producer, listsItems: false });
  if (whole.isOptional || !whole.parts.every(({ isCompleted }) => isCompleted)) return null;
  const stdout = { isText: whole.stdout?.isText ?? false, hasArtifacts: false, listsItems: false };
  const input = { ...whole, stdout, isRequired: isNamed, isOptional: !isNamed };
  return isNamed || isCheap(situation, input) ? input : null;
}

/** A list from which an element is missing would pass for the whole. */
function isCheap(situation: Situation, input: JobInput): boolean {
  let bytes = 0;
  for (const part of input.parts) {
    const availability = partAvailability(situation, input, part);
    if (availability.kind === "none") return false;
    if (availability.kind === "stored") bytes += availability.blob.sizeBytes;
  }
  return bytes <= UNNAMED_BYTES_MAX;
}
