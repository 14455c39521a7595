import type * as wire from "../../../proto/gen/nl/v1/command.ts";
import { unreachable } from "../../lib/assert.ts";
import type { JobId } from "../../model/ids.ts";
import type { CommandBody, SubmittedJob } from "../command.ts";

/** Commands about jobs that came after the first ones. */
type JobBody = Extract<
  CommandBody,
  { kind: "submit-flow" | "hold-job" | "release-job" | "drop-dead-letters" | "drop-notices" }
>;
type JobKind = Extract<
  NonNullable<wire.Command["kind"]>,
  { $case: "submitFlow" | "holdJob" | "releaseJob" | "dropDeadLetters" | "dropNotices" }
>;

export function jobToWire(body: JobBody): JobKind {
  switch (body.kind) {
    case "submit-flow": {
      const { flowId, name, jobs } = body.flow;
      const members = jobs.map((job) => ({ name: job.name, job: submittedToWire(job) }));
      const { mayUseAll } = body;
      return { $case: "submitFlow", value: { flowId, name, jobs: members, mayUseAll } };
    }
    case "hold-job":
      return { $case: "holdJob", value: { jobId: body.jobId } };
    case "release-job":
      return { $case: "releaseJob", value: { jobId: body.jobId } };
    case "drop-dead-letters":
      return { $case: "dropDeadLetters", value: { jobIds: [...body.jobIds] } };
    case "drop-notices":
      return { $case: "dropNotices", value: { ids: [...body.ids] } };
    default:
      return unreachable(body);
  }
}

export function jobFromWire(kind: JobKind): JobBody {
  switch (kind.$case) {
    case "submitFlow": {
      const { flowId, name, jobs, mayUseAll } = kind.value;
      return { kind: "submit-flow", flow: { flowId, name, jobs: jobs.map(member) }, mayUseAll };
    }
    case "holdJob":
      return { kind: "hold-job", jobId: kind.value.jobId as JobId };
    case "releaseJob":
      return { kind: "release-job", jobId: kind.value.jobId as JobId };
    case "dropDeadLetters":
      return { kind: "drop-dead-letters", jobIds: kind.value.jobIds as JobId[] };
    case "dropNotices":
      return { kind: "drop-notices", ids: kind.value.ids };
    default:
      return unreachable(kind);
  }
}

function member({ name, job }: wire.FlowJob): SubmittedJob & { readonly name: string } {
  if (job === undefined) throw new Error("it has a flow with an empty place");
  return { name, ...submittedFromWire(job) };
}

/** The generated type says Buffer; writing needs no more than bytes, so they are not copied. */
export const submittedToWire = (job: SubmittedJob): wire.SubmittedJob => ({
  jobId: job.jobId,
  spec: job.spec as Buffer,
  secrets: job.secrets === undefined ? [] : [...job.secrets],
  rerunOf: job.rerunOf ?? "",
});

export const submittedFromWire = (job: wire.SubmittedJob): SubmittedJob => ({
  jobId: job.jobId as JobId,
  spec: job.spec,
  ...(job.secrets.length === 0 ? {} : { secrets: job.secrets }),
  ...(job.rerunOf === "" ? {} : { rerunOf: job.rerunOf as JobId }),
});
