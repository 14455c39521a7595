import { reject } from "../command-line.ts";
import { PARTS, type Part } from "./parts.ts";
import { openPending } from "./pending-results.ts";
import { RECORD_PATH, type ReleaseRecord } from "./release-record.ts";
import { changedSince, lastCommit, ROOT, versionAt } from "./repository.ts";
import type { PartResult, PartRunner } from "./run-part.ts";

/** Tests read such variables to run less, or to rewrite their golden files. */
const CHANGES_TESTS = /^(NL_(?!ETCD_SCENARIOS$).*|KILLS|SEED|UPDATE)$/;

export function openRecord(): ReleaseRecord {
  const record = openPending(ROOT, { changedSince, versionAt });
  return record.ok ? record.value : reject(record.error);
}

/** Returns a function that runs a part and records its result, unless an earlier pass still counts. */
export function releaseRunner(runner: PartRunner): (part: Part) => Promise<PartResult> {
  const commit = requireReleaseCommit();
  return async (part) => {
    const standing = openRecord().standing(part);
    console.log(`… ${part.name} ${standing.summary}`);
    if (standing.kind !== "due") return standing.result;
    const result = await runner.run(standing.part);
    const isOfCommit = isAt(commit);
    // An edit during the run voids a pass, but need not be the cause of a failure.
    const counts = !result.lacksTools && (isOfCommit || result.tally.failed > 0);
    // Opened again, because another run may have recorded a part in the meantime.
    const record = openRecord();
    if (counts) record.add(commit, standing.part, result);
    if (!isOfCommit) {
      reject(`the files changed while ${part.name} ran: commit them, and run the command again`);
    }
    const next = record.standing(part);
    if (next.kind !== "blocked") return result;
    console.log(`error: ${part.name} ${next.summary}`);
    return next.result;
  };
}

/**
 * Returns a function that runs a part, and records the failure of a release part on a commit.
 * Otherwise its earlier pass would still count, and `scripts/test release` would not repeat it.
 */
export function failureRecorder(runner: PartRunner): (part: Part) => Promise<PartResult> {
  return async (part) => {
    const isOfRelease = part.tier === "release" && PARTS.includes(part);
    const commit = isOfRelease && changingVariable() === undefined ? lastCommit() : null;
    const isOfCommit = commit !== null && isAt(commit);
    const result = await runner.run(part);
    if (isOfCommit && openRecord().addFailure(commit, part, result)) {
      console.log("This failure blocks the release.");
    }
    return result;
  };
}

const changingVariable = (): string | undefined =>
  Object.keys(process.env).find((name) => CHANGES_TESTS.test(name));

function requireReleaseCommit(): string {
  const variable = changingVariable();
  if (variable !== undefined) reject(`${variable} can change what a release tests: unset it`);
  const commit = lastCommit() ?? reject("git cannot read this directory: use a clone of your own");
  if (!isAt(commit)) {
    reject("a release is tested on a commit: commit your changes, or run scripts/test PART");
  }
  return commit;
}

/** The record may have been written by another run. */
const isAt = (commit: string): boolean =>
  changedSince(commit)?.every((path) => path === RECORD_PATH) ?? false;
