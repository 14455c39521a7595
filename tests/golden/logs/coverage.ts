import { isBlobId, OBJECT_STORE } from "../../../engine/model/blobs/blob-id.ts";
import type { Change } from "../../../engine/state/apply.ts";
import { BLOB } from "../../../engine/state/blobs/blob.ts";
import type { Attempt, ClusterView, Job } from "../../../engine/state/cluster-state.ts";
import { COMMANDS } from "../../../engine/state/command-table.ts";
import type { Fact } from "../../../engine/state/fact.ts";
import { FLOW } from "../../../engine/state/flows/flow.ts";
import { RECORD_KINDS } from "../../../engine/state/store/record-kinds.ts";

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
};

/** What a golden log has exercised. A command counts only if it had an effect at the log's level. */
export class LogCoverage {
  readonly #level: number;
  readonly #reached = new Set<string>();

  constructor(level: number) {
    this.#level = level;
  }

  /** `view` is the state directly after the change. */
  note(view: ClusterView, { command, facts }: Change): void {
    if (view.featureLevel < this.#level) return;
    for (const fact of facts) {
      if (fact.kind !== "stale-ignored") this.#reached.add(`command ${command?.body.kind}`);
      for (const name of describeFact(view, fact)) this.#reached.add(name);
    }
  }

  /** Each record kind must be in the last state, so that its snapshot pins the encoding. */
  missing(last: ClusterView): readonly string[] {
    const isKnown = ({ level }: { readonly level: number }): boolean => level <= this.#level;
    const commands = Object.values(COMMANDS).filter(isKnown);
    const cases = Object.entries(CASES).filter(([level]) => isKnown({ level: Number(level) }));
    const required = [
      ...commands.map(({ kind }) => `command ${kind}`),
      ...cases.flatMap(([, names]) => names),
    ];
    const absent = RECORD_KINDS.filter((kind) => isKnown(kind) && last.records(kind).size === 0);
    return [
      ...required.filter((name) => !this.#reached.has(name)),
      ...absent.map(({ name }) => `record ${name}`),
    ];
  }
}

function describeFact(view: ClusterView, fact: Fact): readonly string[] {
  if (fact.kind === "job-changed") return describeJob(view.jobs.get(fact.jobId));
  if (fact.kind === "attempt-changed") return describeAttempt(view.attempt(fact.attemptId));
  if (fact.kind === "record-changed") return describeRecord(view, fact.recordKind, fact.id);
  return namesThatHold({
    "removed job": fact.kind === "job-removed",
    "recalled attempt": fact.kind === "attempt-recalled",
    "raised level": fact.kind === "feature-level-raised",
  });
}

function describeJob(job: Job | undefined): readonly string[] {
  if (job === undefined) return [];
  return namesThatHold({
    [`job ${job.reason}`]: true,
    rerun: (job.links?.rerunOf ?? "") !== "",
    "scheduled job": job.scheduled !== null,
    "element with a fed item": job.item !== undefined,
  });
}

const describeAttempt = (attempt: Attempt | undefined): readonly string[] =>
  attempt === undefined ? [] : [`attempt ${attempt.cause}`, `${attempt.ahead} attempt`];

function describeRecord(view: ClusterView, kind: string, id: string): readonly string[] {
  if (kind === FLOW.name) {
    const progress = view.records(FLOW).get(id)?.progress;
    return namesThatHold({
      "partial rerun": (progress?.rerunOf ?? "") !== "",
      "timed-out flow": progress?.timedOut === true,
    });
  }
  if (kind !== BLOB.name || !isBlobId(id)) return [];
  const blob = view.records(BLOB).get(id);
  if (blob === undefined) return ["deleted blob"];
  return namesThatHold({
    [`blob ${blob.content}`]: true,
    "trimmed blob": blob.isTrimmed,
    "blob in object storage": blob.holders.includes(OBJECT_STORE),
  });
}

const namesThatHold = (conditions: Readonly<Record<string, boolean>>): readonly string[] =>
  Object.keys(conditions).filter((name) => conditions[name]);
