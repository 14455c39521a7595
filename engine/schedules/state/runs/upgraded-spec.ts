import { FORMER_DEFAULTS_LEVEL } from "../../../model/feature-level.ts";
import type { JobSpec } from "../../../model/job-spec.ts";
import type { ClusterView, Job } from "../../../state/cluster-state.ts";
import { specOf } from "../../../state/jobs/spec-of.ts";
import { memberOf } from "../../../state/lineage/find-lineage.ts";
import { withFormerFields } from "../../model/former-defaults.ts";
import { SCHEDULE } from "../schedule.ts";
import { scheduledSpecs } from "../start-run.ts";

/** The spec of a job, with the former defaults that the upgrade has written into its schedule. */
export function upgradedSpec(view: ClusterView, job: Job): JobSpec {
  const spec = specOf(job.spec);
  const whole = memberOf(view, job.id).job ?? job;
  const schedule = whole.scheduled && view.records(SCHEDULE).get(whole.scheduled.schedule);
  if (schedule?.principal !== job.principal || view.featureLevel < FORMER_DEFAULTS_LEVEL)
    return spec;
  const { name } = specOf(whole.spec);
  const step = scheduledSpecs(schedule.jobs).find((one) => one.spec.name === name);
  return step ? withFormerFields(spec, step.spec) : spec;
}
