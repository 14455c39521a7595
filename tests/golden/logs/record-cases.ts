import { OBJECT_STORE } from "../../../engine/model/blobs/blob-id.ts";
import { isInvitation } from "../../../engine/model/users/invitation.ts";
import { SCHEDULE_HEALTH } from "../../../engine/schedules/state/alerts/schedule-health.ts";
import { SCHEDULE_CHANGE } from "../../../engine/schedules/state/changes/schedule-change.ts";
import { CARRIED_VALUE } from "../../../engine/schedules/state/runs/carried-value.ts";
import { RUN_HISTORY } from "../../../engine/schedules/state/runs/run-history.ts";
import { SCHEDULED_RUN } from "../../../engine/schedules/state/runs/scheduled-run.ts";
import { CREDENTIAL } from "../../../engine/state/access/credential.ts";
import { BLOB } from "../../../engine/state/blobs/blob.ts";
import type { ClusterView } from "../../../engine/state/cluster-state.ts";
import { NODE_HEALTH } from "../../../engine/state/events/node-health.ts";
import { FLOW } from "../../../engine/state/flows/flow.ts";
import { LEASE_EXEMPTION } from "../../../engine/state/nodes/lease-exemption.ts";
import type { RecordKind } from "../../../engine/state/store/record-kind.ts";

type Cases = Readonly<Record<string, boolean>>;
type Describe = (view: ClusterView, id: string) => Cases;

/** By the name of a record kind: the cases of `coverage.ts` that a stored record can show. */
export const RECORD_CASES: Readonly<Record<string, Describe>> = Object.fromEntries([
  casesOf(FLOW, ({ progress, schedule }) => ({
    "partial rerun": Boolean(progress?.rerunOf),
    "timed-out flow": progress?.timedOut === true,
    "step after not_failed":
      progress?.steps.some(({ after }) => after.not_failed.length > 0) === true,
    "rerun of a scheduled flow": Boolean(schedule && progress?.rerunOf),
  })),
  casesOf(LEASE_EXEMPTION, ({ revokedIndex }) => ({
    "granted exemption": revokedIndex === 0,
    "revoked exemption": revokedIndex > 0,
  })),
  casesOf(BLOB, ({ content, isTrimmed, holders }) => ({
    [`blob ${content}`]: true,
    "trimmed blob": isTrimmed,
    "blob in object storage": holders.includes(OBJECT_STORE),
  })),
  casesOf(
    SCHEDULED_RUN,
    ({ state, isEmpty, isExcepted, cause, receivedId, drop, remarks = [] }) => ({
      [`drop ${drop}`]: true,
      ...Object.fromEntries(remarks.map(({ kind }) => [`remark ${kind}`, true])),
      "run skipped after an empty run": state === "skipped" && isEmpty === true,
      "work held by an excepted need":
        isExcepted === true && remarks.some(({ kind }) => kind === "absent-need"),
      "backfill with a carried result": cause === "backfill" && receivedId !== undefined,
    }),
  ),
  casesOf(RUN_HISTORY, ({ carried }, view) => ({
    "unset cursor": carried !== undefined && !view.records(CARRIED_VALUE).has(carried.valueId),
  })),
  casesOf(SCHEDULE_CHANGE, ({ kind }) => ({ [`${kind} definition`]: true })),
  casesOf(CREDENTIAL, (credential) => ({
    [credential.revoked ? "used invitation" : "unused invitation"]: isInvitation(credential),
  })),
  casesOf(SCHEDULE_HEALTH, ({ alerts, failedRuns = [], incidents = [] }) => ({
    ...Object.fromEntries(
      incidents.map(({ kind, index }) => [
        `${index === 0 ? "adopted" : "new"} incident ${kind}`,
        true,
      ]),
    ),
    ...Object.fromEntries(alerts.map(({ kind }) => [`alert ${kind}`, true])),
    "alert for a run that has lost its node": alerts.some(({ detail }) =>
      detail.includes("has lost its node"),
    ),
    "alert failing after several runs":
      failedRuns.length > 1 && alerts.some(({ kind }) => kind === "failing"),
  })),
  casesOf(NODE_HEALTH, ({ alerts }) => ({
    "diverged alert": alerts.some(({ kind }) => kind === "diverged"),
    "clock alert": alerts.some(({ kind }) => kind === "clock"),
  })),
]);

function casesOf<Stored extends { readonly id: string }>(
  kind: RecordKind<Stored>,
  describe: (record: Stored, view: ClusterView) => Cases,
): readonly [string, Describe] {
  const describeById: Describe = (view, id) => {
    const record = view.records(kind).get(id);
    return record === undefined ? {} : describe(record, view);
  };
  return [kind.name, describeById];
}
