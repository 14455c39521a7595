import { parseSlurmId } from "../../../engine/model/ids.ts";
import { SHUTDOWN_DETAIL } from "../../../engine/model/node/shutdown.ts";
import type { RemarkKind } from "../../../engine/schedules/model/run-remarks.ts";
import type { Change } from "../../../engine/state/apply.ts";
import type { Attempt, ClusterView, Job } from "../../../engine/state/cluster-state.ts";
import { COMMANDS } from "../../../engine/state/command-table.ts";
import type { Fact } from "../../../engine/state/fact.ts";
import { hasExitedEmpty } from "../../../engine/state/flows/skip-step.ts";
import { specOf } from "../../../engine/state/jobs/spec-of.ts";
import { RECORD_KINDS } from "../../../engine/state/record-kinds.ts";
import type { ExpiredJob } from "../../../engine/state/store/expired-jobs.ts";
import { RECORD_CASES } from "./record-cases.ts";

/** Cases within a command or a record kind, by the first level whose log must have them. */
const CASES: Readonly<Record<number, readonly string[]>> = {
  4: ["raised level", "removed job", "rerun", "job dependency", "job elements", "job node-lost"],
  5: ["partial rerun", "timed-out flow", "job skipped", "job pending-timeout", "scheduled job"],
  6: [
    ...["upload", "output", "excerpt", "files"].map((content) => `blob ${content}`),
    "trimmed blob",
    "blob in object storage",
    "deleted blob",
    "queued attempt",
    "promoted attempt",
    "recalled attempt",
    "attempt out-of-memory",
    "element with a fed item",
  ],
  7: [
    ...["approved", "rejected"].map((decision) => `${decision} job`),
    ...["time", "manual", "backfill", "needs", "webhook"].map((cause) => `run cause ${cause}`),
    ...["none", "some"].map((outputs) => `removed outputs ${outputs}`),
    "removed gate",
    "removed rerun with reruns",
    "stopped array",
    "Slurm array",
    "attempt ended by a shutdown",
    "attempt with an image digest",
    "step after not_failed",
    "rerun of a scheduled flow",
    "granted exemption",
    "revoked exemption",
    "deleted lease-exemption",
    ...fields("node", ["isTemporary", "endsAt"]),
    ...fields("secret", ["earlierUpdates", "isSetByAdmin"]),
    ...fields("flow", ["description", "isStepTrial"]),
    ...fields("schedule", ["alertFailing", "description", "manualWaiting", "inheritsTimes"]),
    ...fields("schedule", ["needs", "except", "blocked", "webhook"]),
    ...fields("schedule-health", ["succeededFor"]),
    ...fields("backfill", ["fromStep", "onlyStep"]),
    ...fields("job-defaults", ["onLost", "lostAfterMillis"]),
    ...fields("object-store", ["settingError", "formerError", "missingCount", "missingIds"]),
    ...fields("store-shortage", ["deletedCount"]),
  ],
  8: [
    ...["request", "forced", "lost-files"].map((cause) => `rerun cause ${cause}`),
    ...["unreserved-id", "still-rerunning", "run-not-waiting"].map((kind) => `rejection ${kind}`),
    "removed run with a record",
    "removed step with a record",
    "attempt recalled by a pause",
    ...fields("drain-node", ["keepDeadline", "keepMessage", "noDeadline"]),
    ...fields("undrain-node", ["hasFailures"]),
    ...fields("put-schedule", ["timeAheadMillis"]),
    ...fields("job", ["hasOwnValues", "cancelledBy", "followedIndex"]),
    ...fields("attempt", ["receivedInput"]),
    ...fields("schedule", ["withOwnValues", "project"]),
    ...fields("schedule-health", ["deliveryRejectedAt"]),
    ...fields("template", ["project"]),
    ...fields("resource", ["project"]),
  ],
  9: ["rejection not-a-member", ...fields("credential", ["member"])],
  10: [
    ...["done_by", "keep", "failing after several runs"].map((kind) => `alert ${kind}`),
    ...["carried-value", "sent-mail"].map((kind) => `deleted ${kind}`),
    ...["unused", "used"].map((state) => `${state} invitation`),
    "empty job",
    "overruled empty job",
    "rerun of an empty job",
    "run skipped after an empty run",
    "backfill with a carried result",
    "clock alert",
    ...fields("set-team", ["adds"]),
    ...fields("drop-notices", ["mail"]),
    ...fields("review-alerts", ["deadlines"]),
    ...["trim-blobs", "collect-jobs"].flatMap((kind) => fields(kind, ["keepNotes"])),
    ...fields("put-schedule", ["nextWall"]),
    ...fields("fire-schedule", ["previousResult", "wallTime", "nextWall", "lastAt"]),
    ...fields("advance-backfill", ["wallTime"]),
    ...fields("schedule", ["failingRuns", "doneBy", "team", "ownedSince", "nextWall"]),
    ...fields("schedule-health", ["failedRuns", "deadline", "keepAtRiskAt", "keepLostAt"]),
    ...fields("scheduled-run", ["isEmpty", "isExcepted", "previousAt", "carry", "receivedId"]),
    ...fields("scheduled-run", ["storedId", "hasLostFiles", "wallTime"]),
    ...fields("run-history", ["carried"]),
    ...fields("failing-receiver", ["reply"]),
  ],
  11: [
    ...remarks(["empty-array", "false-condition", "empty-poll", "partial-input", "empty-step"]),
    ...remarks(["empty-retry", "empty-rerun", "partial-rerun", "retried-rerun"]),
    ...remarks(["changed-step", "out-of-date", "still-skipped", "allowed-failure"]),
    ...remarks(["multi-line-cursor", "blank-cursor", "shared-cursor", "no-cursor"]),
    ...remarks(["unchanged-files", "resumed-files", "unfollowed-link", "killed-processes"]),
    ...remarks(["unmatched-artifacts", "moved-files", "passed-files"]),
    ...remarks(["quiet-need", "earlier-need", "failed-need", "absent-need"]),
    ...["changed", "removed", "added"].map((kind) => `${kind} definition`),
    ...["earlier-success", "schedule-change", "upload list"].map((kind) => `deleted ${kind}`),
    ...["foreign-need", "host-taken", "too-many-own-workers"].map((kind) => `rejection ${kind}`),
    ...["stuck", "leftovers"].map((kind) => `alert ${kind}`),
    "unset cursor",
    "alert for a run that has lost its node",
    "work held by an excepted need",
    ...fields("create-join-token", ["personal", "ownerIsAdmin"]),
    ...fields("node", ["isPromoted", "adoptedKeepMillis", "adoptedBackupKeep", "owner"]),
    ...fields("job", ["anchor"]),
    ...fields("schedule", ["remindMillis"]),
    ...fields("schedule-health", ["deadlineDayFrom", "heldWork", "remindedAt"]),
    ...fields("scheduled-run", ["isCursorHeld", "resultId", "chosenParameters", "retries"]),
    ...fields("run-history", ["changeCount"]),
    ...fields("backfill", ["empty", "held", "exceptions"]),
  ],
  12: [
    ...remarks(["resumed-leftovers", "omitted-leftovers", "earlier-files", "touched-files"]),
    ...["missed", "refused", "failing", "leftovers"].map((kind) => `new incident ${kind}`),
    ...["missed", "refused", "leftovers"].map((kind) => `adopted incident ${kind}`),
    ...["missed", "refused", "failing", "no_success_for", "running_for"].map(
      (kind) => `alert ${kind}`,
    ),
    "diverged alert",
    "rejection runs-queued",
    ...fields("note-absence", ["awaited", "holdsFirstSteps"]),
    ...fields("fire-schedule", ["delayedAfter"]),
    ...fields("job", ["failedMachines"]),
    ...fields("attempt", ["fileReport", "limits", "isBound", "killedProcesses"]),
    ...fields("schedule", ["accept", "doneFrom", "deferred", "absence", "delayedAfter"]),
    ...fields("schedule-change", ["changesPause"]),
    ...fields("schedule-health", ["incidents", "reviewedIndex", "starved"]),
    ...fields("scheduled-run", ["heldBy", "standing", "hadAdvanced"]),
  ],
  14: [
    ...["outage", "absence", "replaced", "skipped", "cancelled", "edited", "waived"].map(
      (drop) => `drop ${drop}`,
    ),
    "deleted former-admin",
    ...fields("pause-schedule", ["until", "revision"]),
    ...["revoke-credential", "remove-user"].flatMap((kind) => fields(kind, ["trustedSince"])),
    ...fields("node", ["isCopy"]),
    ...fields("flow", ["isIncremental"]),
    ...fields("schedule", ["pausedAt", "pausedUntil", "missesUntil"]),
    ...fields("schedule-health", ["drops"]),
    ...fields("scheduled-run", ["followsUntil", "passedNeeds"]),
    ...fields("failing-receiver", ["wasNamed"]),
  ],
  15: [
    "job interrupted",
    ...fields("set-job-defaults", ["timezone"]),
    ...fields("collect-jobs", ["tombstonesMax"]),
    ...fields("put-schedule", ["origin", "revision"]),
    ...fields("fire-schedule", ["missCause"]),
    ...fields("advance-backfill", ["unmetNeed"]),
    ...fields("node", ["hasDefaultDeadline"]),
    ...fields("dead-letter", ["isAcknowledged"]),
    ...fields("schedule", ["origin", "pausedOnClocks"]),
    ...fields("schedule-health", ["named", "watchedSinceOnClocks", "isFailureMailed"]),
    ...fields("scheduled-run", ["isDeferred", "metNeeds"]),
    ...fields("backfill", ["obeysNeeds"]),
  ],
};

/** The level from which a case is no longer written. The logs of earlier levels have it. */
const RETIRED_FROM: Readonly<Record<number, readonly string[]>> = {
  9: [
    "record unstarted-run",
    ...fields("schedule-health", ["succeededFor"]),
    ...fields("schedule", ["withOwnValues"]),
  ],
  12: [
    "command review-alerts",
    "work held by an excepted need",
    ...remarks(["unchanged-files", "resumed-files", "unfollowed-link", "unmatched-artifacts"]),
    ...remarks(["moved-files", "passed-files", "quiet-need", "failed-need"]),
    ...fields("review-alerts", ["deadlines"]),
    ...fields("schedule-health", ["deadlineDayFrom", "heldWork"]),
  ],
  13: ["missed", "refused", "leftovers"].map((kind) => `adopted incident ${kind}`),
  14: fields("schedule-health", ["starved"]),
  15: [
    // It has an effect only in the frozen machine, which `raise.test.ts` runs.
    "command force-feature-level",
    ...remarks(["changed-step", "multi-line-cursor", "blank-cursor"]),
  ],
};

/** What a golden log has exercised. A command counts only if it had an effect at the log's level. */
export class LogCoverage {
  readonly #level: number;
  readonly #reached = new Set<string>();

  constructor(level: number) {
    this.#level = level;
  }

  /** `view` is the state directly after the change. */
  note(view: ClusterView, { command, facts, outcomes }: Change): void {
    if (view.featureLevel < this.#level) return;
    const cases = outcomes.flatMap((outcome) =>
      outcome.kind === "refused"
        ? [`rejection ${outcome.rejection.kind}`]
        : describeFields(`${command?.body.kind}`, command?.body),
    );
    for (const name of cases) this.#reached.add(name);
    for (const fact of facts) {
      if (fact.kind !== "stale-ignored") this.#reached.add(`command ${command?.body.kind}`);
      for (const name of describeFact(view, fact)) this.#reached.add(name);
    }
  }

  /** Each record kind must be in the last state, so that its snapshot pins the encoding. */
  missing(last: ClusterView): readonly string[] {
    const isKnown = ({ level }: { readonly level: number }): boolean => level <= this.#level;
    const commands = Object.values(COMMANDS).filter(isKnown);
    const upToLevel = (cases: typeof CASES): readonly string[] =>
      Object.entries(cases).flatMap(([level, names]) =>
        Number(level) <= this.#level ? names : [],
      );
    const required = [...commands.map(({ kind }) => `command ${kind}`), ...upToLevel(CASES)];
    const absent = RECORD_KINDS.filter((kind) => isKnown(kind) && last.records(kind).size === 0);
    return [
      ...required.filter((name) => !this.#reached.has(name)),
      ...absent.map(({ name }) => `record ${name}`),
    ].filter((name) => !upToLevel(RETIRED_FROM).includes(name));
  }
}

/** The cases in which these fields of a record, or of an accepted command, are set. */
function fields(kind: string, names: readonly string[]): readonly string[] {
  return names.map((name) => `field ${kind}.${name}`);
}

function remarks(kinds: readonly RemarkKind[]): readonly string[] {
  return kinds.map((kind) => `remark ${kind}`);
}

function describeFields(kind: string, record: object | undefined): readonly string[] {
  const set = Object.entries(record ?? {}).flatMap(([name, value]) => (value ? [name] : []));
  return fields(kind, set);
}

function describeFact(view: ClusterView, fact: Fact): readonly string[] {
  if (fact.kind === "job-changed") return describeJob(view, view.jobs.get(fact.jobId));
  if (fact.kind === "attempt-changed") return describeAttempt(view.attempt(fact.attemptId));
  if (fact.kind === "node-changed") return describeFields("node", view.nodes.get(fact.nodeId));
  if (fact.kind === "record-changed") {
    const { recordKind, id } = fact;
    const kind = RECORD_KINDS.find(({ name }) => name === recordKind);
    const record = kind && view.records(kind).get(id);
    if (record === undefined) return [`deleted ${recordKind}`];
    const cases = RECORD_CASES[recordKind]?.(view, id) ?? {};
    return [...namesThatHold(cases), ...describeFields(recordKind, record)];
  }
  if (fact.kind === "job-removed") return describeRemoval(view.expired(fact.jobId));
  return namesThatHold({
    "recalled attempt": fact.kind === "attempt-recalled",
    "raised level": fact.kind === "feature-level-raised",
  });
}

function describeJob(view: ClusterView, job: Job | undefined): readonly string[] {
  if (job === undefined) return [];
  const rerunOf = job.links?.rerunOf;
  const cases = namesThatHold({
    [`job ${job.reason}`]: true,
    [`rerun cause ${job.rerunCause}`]: true,
    rerun: Boolean(rerunOf),
    "empty job": hasExitedEmpty(view, job.id),
    "overruled empty job":
      job.state === "failed" && job.run?.exitCode === (specOf(job.spec).emptyOnExit || -1),
    "rerun of an empty job": Boolean(rerunOf && hasExitedEmpty(view, rerunOf)),
    "scheduled job": job.scheduled !== null,
    "element with a fed item": job.item !== undefined,
    [`${job.approval?.decision} job`]: true,
    [`run cause ${job.runCause}`]: true,
    "stopped array": isArray(job) && job.state === "running" && job.reason === "not-started",
    "Slurm array": isArray(job) && parseSlurmId(job.id) !== null,
  });
  return [...cases, ...describeFields("job", job)];
}

const isArray = ({ links }: Job): boolean => Boolean(links?.elements);

const describeRemoval = (expired: ExpiredJob | undefined): readonly string[] =>
  namesThatHold({
    "removed job": true,
    [`removed outputs ${expired?.outputs}`]: true,
    "removed gate": expired?.isGated === true,
    "removed rerun with reruns": expired?.link !== undefined,
    "removed run with a record": expired?.run !== undefined,
    "removed step with a record": Boolean(expired?.run?.flow),
  });

function describeAttempt(attempt: Attempt | undefined): readonly string[] {
  if (attempt === undefined) return [];
  const cases = namesThatHold({
    [`attempt ${attempt.cause}`]: true,
    "attempt recalled by a pause": attempt.isRecalled && attempt.ahead === "",
    [`${attempt.ahead} attempt`]: true,
    "attempt ended by a shutdown": attempt.detail === SHUTDOWN_DETAIL,
    "attempt with an image digest": attempt.imageDigest !== undefined,
  });
  return [...cases, ...describeFields("attempt", attempt)];
}

const namesThatHold = (conditions: Readonly<Record<string, boolean>>): readonly string[] =>
  Object.keys(conditions).filter((name) => conditions[name]);
