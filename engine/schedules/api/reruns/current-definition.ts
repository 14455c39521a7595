import type { RerunOptions } from "../../../../proto/gen/nl/v1/flows.ts";
import { JobsService } from "../../../../proto/gen/nl/v1/jobs.ts";
import { isOwner, ownerName, type Submitter, startAsOwner } from "../../../api/access/as-owner.ts";
import { authorizeStart, workOf } from "../../../api/access/authorize-start.ts";
import { admitSteps } from "../../../api/flows/propose-flow.ts";
import type { Caller } from "../../../api/pipeline/caller.ts";
import type { ApiContext } from "../../../api/pipeline/context.ts";
import { scheduledRun } from "../../../api/reruns/plan-rerun.ts";
import { onlyOwnerChanges } from "../../../api/reruns/rerun-errors.ts";
import { chosenValues } from "../../../api/reruns/rerun-parameters.ts";
import { mayUseAll } from "../../../api/secrets/secrets.ts";
import { getTemplate } from "../../../api/templates/templates.ts";
import { documentError } from "../../../api/templates/typed-document.ts";
import { isFlowTemplate } from "../../../documents/templates/template.ts";
import { templatesBy } from "../../../documents/templates/typed-jobs.ts";
import { err, ok, type Result } from "../../../lib/result.ts";
import { localTime } from "../../../lib/time/local-time.ts";
import { failWith, type NlError } from "../../../model/error-code.ts";
import type { JobSpec } from "../../../model/job-spec.ts";
import { flowParameters, parametersUnknown } from "../../../model/jobs/run-parameters.ts";
import { TYPE_LABEL } from "../../../model/jobs/template-labels.ts";
import { currentCommand } from "../../../model/notes/run-changes.ts";
import { specToMessage } from "../../../model/wire/spec-message.ts";
import { mayAccess, type Owned } from "../../../security/ownership.ts";
import type { ClusterView, Job } from "../../../state/cluster-state.ts";
import type { NamedSpec } from "../../../state/flows/bind-flow.ts";
import type { Flow } from "../../../state/flows/flow.ts";
import { specOf } from "../../../state/jobs/spec-of.ts";
import { stepOf } from "../../../state/lineage/flow-outcome.ts";
import { keptValues, readRun } from "../../documents/read-run.ts";
import { unknownSchedule } from "../../state/rejection.ts";
import { SCHEDULE, type Schedule } from "../../state/schedule.ts";
import { needsFlow, scheduledSpecs } from "../../state/start-run.ts";
import { jobsWithValues } from "../jobs-with-values.ts";
import { declaredParameters } from "../schedule-parameters.ts";

/** The steps of a rerun with changes, and the rights that the caller's role gives them. */
export type DefinedSteps = {
  readonly steps: readonly NamedSpec[];
  readonly byRole: Result<Submitter, NlError>;
};

export type Definition = Promise<Result<DefinedSteps, NlError>>;

export const asCaller = (caller: Caller): Submitter => ({ caller, mayUseAll: mayUseAll(caller) });

/** Steps that the caller submits in their own name. */
export function ownDefinition(
  context: ApiContext,
  caller: Caller,
  jobs: RerunOptions["jobs"],
): Awaited<Definition> {
  const steps = admitSteps(context, "", jobs);
  return steps.ok ? ok({ steps: steps.value, byRole: ok(asCaller(caller)) }) : steps;
}

/** The steps that the flow's schedule or template has now, with the values chosen for the flow. */
export async function currentDefinition(
  context: ApiContext,
  caller: Caller,
  flow: Flow,
): Definition {
  const { view } = context.replica;
  const run = scheduledRun(view, flow);
  if (!run.ok) return run;
  const jobs = storedJobs(view, flow);
  if (jobs.length === 0) return err(parametersUnknown(flow));
  const kept = chosenValues(view, jobs);
  const name = run.value?.schedule ?? flow.schedule;
  if (name === "") return fromTemplate(context, caller, { flow, kept });
  return fromSchedule(context, caller, { name, kept, owner: flow });
}

/** The present definition of a job that is a whole run of its schedule. */
export async function currentSpec(
  context: ApiContext,
  caller: Caller,
  job: Job,
): Promise<Result<{ readonly spec: JobSpec; readonly submitter: Submitter }, NlError>> {
  const found = stepOf(context.replica.view, job);
  if (found !== undefined) {
    const command = currentCommand(job.id, { flowId: found.flow.id, step: found.step.name });
    return failWith(
      "invalid_argument",
      `job ${job.id} is a step, so its flow takes --current`,
      command,
    );
  }
  if (job.scheduled === null) {
    return failWith(
      "invalid_argument",
      `job ${job.id} was not started by a schedule`,
      "omit --current, and change it with --set or --upload",
    );
  }
  const { schedule: name, at, timezone, jobCount } = job.scheduled;
  const earlier = specOf(job.spec);
  const kept = chosenValues(context.replica.view, [job]);
  const defined = await fromSchedule(context, caller, { name, kept, owner: job });
  if (!defined.ok) return defined;
  const { steps, byRole } = defined.value;
  const submitter = authorizeCurrent(context, caller, { run: job, byRole });
  if (!submitter.ok) return submitter;
  const [spec, other] = steps.map((step) => step.spec);
  if (spec === undefined || other !== undefined || needsFlow(spec) || jobCount > 1) {
    const time = localTime(at, timezone);
    const hint = `to run its present definition: nl schedule backfill ${name} --from ${time} --to ${time} --rerun`;
    return failWith(
      "wrong_state",
      `schedule ${name} starts a flow, and job ${job.id} has none`,
      hint,
    );
  }
  // The body of a webhook belongs to the run, like its parameters.
  const stdin = spec.stdin || (job.runCause === "webhook" ? earlier.stdin : "");
  return ok({ spec: { ...spec, stdin }, submitter: submitter.value });
}

async function fromSchedule(
  context: ApiContext,
  caller: Caller,
  { name, kept, owner }: { readonly name: string; readonly kept: Values; readonly owner: Owned },
): Definition {
  const { view } = context.replica;
  const schedule = view.records(SCHEDULE).get(name);
  if (schedule === undefined) return err(unknownSchedule(name));
  if (!mayAccess(owner, schedule)) {
    const message = `schedule ${name} now belongs to ${ownerName(schedule)}, and the run to ${ownerName(owner)}`;
    return failWith("forbidden", message, "omit --current");
  }
  const stored = submitterFor(view, caller, schedule);
  const allowed = authorizeCurrent(context, caller, { run: owner, byRole: stored });
  if (!allowed.ok) return allowed;
  // The values are those of the owner's run, so they need no permission of the caller.
  const given = keptValues(declaredParameters(schedule), kept);
  const jobs = await jobsWithValues(context, allowed.value.caller, { schedule, given });
  if (!jobs.ok) return jobs;
  const byRole = jobs.value
    ? submitterFor(view, caller, { ...schedule, jobs: jobs.value })
    : stored;
  return ok({ steps: scheduledSpecs(jobs.value ?? schedule.jobs), byRole });
}

/** Jobs and flows are rerun by the same roles. */
const authorizeCurrent = (
  { replica }: ApiContext,
  caller: Caller,
  { run, byRole }: Pick<DefinedSteps, "byRole"> & { readonly run: Owned },
): Result<Submitter, NlError> =>
  authorizeStart(replica.view, caller, {
    method: JobsService.rerunJob.path,
    object: run,
    byRole: () => byRole,
    rejectOtherWork: () => null,
  });

/** Only its owner can change a schedule's jobs, so others can rerun them as they can start them. */
function submitterFor(
  view: ClusterView,
  caller: Caller,
  schedule: Schedule,
): Result<Submitter, NlError> {
  if (isOwner(caller, schedule)) return ok(asCaller(caller));
  return startAsOwner(view, caller, workOf(schedule));
}

/** Null if they are unknown, because all jobs have been deleted. */
export function keptParameters(view: ClusterView, flow: Flow): Values | null {
  const specs = storedSpecs(view, flow);
  return specs.length === 0 ? null : flowParameters(specs);
}

type Values = Readonly<Record<string, string>>;

async function fromTemplate(
  context: ApiContext,
  caller: Caller,
  { flow, kept }: { readonly flow: Flow; readonly kept: Values },
): Definition {
  // Every operator can edit a template.
  if (!isOwner(caller, flow)) return err(onlyOwnerChanges(`flow ${flow.name}`, flow));
  const find = templatesBy((name) => getTemplate(context, caller, { name }));
  // A step that has a template of its own is labelled with that one.
  const types = storedSpecs(context.replica.view, flow).flatMap(
    ({ labels }) => labels[TYPE_LABEL] ?? [],
  );
  for (const type of new Set(types)) {
    const found = await find(type);
    if (!found.ok) return err(documentError(found.error));
    if (!isFlowTemplate(found.value.template)) continue;
    const read = await readRun({ type }, { written: () => null, find, given: {}, kept });
    if (!read.ok) return err(documentError(read.error));
    const steps = read.value.jobs.map(({ name, spec }) => ({ name, spec: specToMessage(spec) }));
    return ownDefinition(context, caller, steps);
  }
  const message = `flow ${flow.name} was not started by a schedule or from a template`;
  return failWith(
    "invalid_argument",
    message,
    `to use a corrected file: nl flow rerun ${flow.id} --failed -f FILE`,
  );
}

export const storedJobs = (view: ClusterView, { jobs }: Flow): readonly Job[] =>
  jobs.flatMap(({ jobId }) => view.jobs.get(jobId) ?? []);

const storedSpecs = (view: ClusterView, flow: Flow): readonly JobSpec[] =>
  storedJobs(view, flow).map(({ spec }) => specOf(spec));
