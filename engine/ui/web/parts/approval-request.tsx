import type { Job } from "../../../client/client.ts";
import { awaitsApproval } from "../../../model/jobs/approval.ts";
import { approvalText, jobTitle } from "../../view/job-rows.ts";
import { originPrefix } from "../../view/runs/run-text.ts";
import { decide } from "../actions.ts";
import { Allowed } from "../allowed.tsx";
import { openQuestion } from "./confirm.tsx";
import { Link } from "./link.tsx";

/** The question of a job that waits for approval, with its two answers. Otherwise nothing. */
export function ApprovalRequest({ job }: { readonly job: Job | undefined }) {
  if (job === undefined || !awaitsApproval(job)) return null;
  const name = [originPrefix(job), jobTitle(job)].filter(Boolean).join(" › ");
  const request = { id: job.id, name: jobTitle(job), question: approvalText(job) };
  return (
    <section className="title card approval" aria-label={`Approval of ${request.name}`}>
      <span>
        <Link to={{ view: "job", id: job.id }}>{name}</Link> needs approval: {request.question}
      </span>
      <Allowed to="Jobs.ApproveJob" owner={job.principal}>
        <span className="actions">
          <button type="button" onClick={() => openQuestion.set(decide("reject", request))}>
            Reject
          </button>
          <button
            type="button"
            className="strong"
            onClick={() => openQuestion.set(decide("approve", request))}
          >
            Approve
          </button>
        </span>
      </Allowed>
    </section>
  );
}
