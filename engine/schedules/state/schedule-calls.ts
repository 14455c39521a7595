import { FORMER_DEFAULTS_LEVEL } from "../../model/feature-level.ts";
import { repeatedJob } from "../../state/lineage/find-lineage.ts";
import type { ScheduleCalls } from "../../state/upward-calls.ts";
import { claimAccountMail } from "./alerts/account-mail.ts";
import { forwardUndelivered } from "./alerts/forward-undelivered.ts";
import { applyKeepNotes } from "./alerts/keep-alert.ts";
import { receiversOfSchedules } from "./alerts/named-receivers.ts";
import { noteJobEnd } from "./alerts/watch-schedule.ts";
import { writeFormerDefaults } from "./changes/write-former-defaults.ts";
import { passTurnOn, setFlowDeadline } from "./delivery-turns.ts";
import { joinRun } from "./join-run.ts";
import { rejectOverlap } from "./overlap.ts";
import { recordResult } from "./runs/carry.ts";
import {
  recordBeforeRemoval,
  recordJobEnd,
  recordLostFiles,
  recordRerun,
  trimAfterRemoval,
} from "./runs/follow-run.ts";
import { isRunReplaced } from "./runs/read-runs.ts";
import { dropAdminRights, scheduleOwnedBy } from "./schedule-owners.ts";
import { wasWithdrawn } from "./withdraw-run.ts";

/** Every point at which the lower floors reach schedules. `upward-calls.ts` has the contracts. */
export const SCHEDULE_CALLS: ScheduleCalls = {
  rejectRerun: (view, { rerunOf }) => rejectOverlap(view, repeatedJob(view, rerunOf)),
  joinRun,
  onRerun: recordRerun,
  onRelease(applying, { id, runCause }) {
    if (runCause === "webhook") setFlowDeadline(applying, id);
  },

  onResult: recordResult,
  onJobEnd(applying, job) {
    recordJobEnd(applying, job);
    return noteJobEnd(applying, job);
  },
  isRunReplaced,
  wasWithdrawn,
  claimAccountMail,
  afterDependents(applying, { scheduled }) {
    if (scheduled === null) return;
    passTurnOn(applying, { id: scheduled.schedule, createdIndex: scheduled.createdIndex });
  },

  beforeRemoval: recordBeforeRemoval,
  afterRemoval: trimAfterRemoval,
  onFilesLost: recordLostFiles,
  applyKeepNotes,

  receiversOfSchedules,
  onDeadReceiver: forwardUndelivered,
  scheduleOwnedBy,
  onAdminRightsEnd: dropAdminRights,
  onLevelRaised(applying, before) {
    const hasFormerDefaults = before < FORMER_DEFAULTS_LEVEL;
    if (hasFormerDefaults && applying.state.featureLevel >= FORMER_DEFAULTS_LEVEL)
      writeFormerDefaults(applying);
  },
};
