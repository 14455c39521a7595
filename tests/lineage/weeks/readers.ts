import { assert } from "../../../engine/lib/assert.ts";
import { LIMITS } from "../../../engine/model/limits.ts";
import { backfillSchedule } from "../../../engine/schedules/api/backfill-schedule.ts";
import { getRun } from "../../../engine/schedules/api/get-run.ts";
import { getSchedule } from "../../../engine/schedules/api/read-schedules.ts";
import { allFlows } from "../../../engine/state/flows/flow.ts";
import { DEAD_LETTER } from "../../../engine/state/jobs/dead-letter.ts";
import {
  BackfillScheduleRequest,
  GetRunRequest,
  GetScheduleRequest,
  type GetScheduleResponse,
  type ScheduleFiring,
} from "../../../proto/gen/nl/v1/schedules.ts";
import { ALICE } from "../api-cluster.ts";
import { dateIn, type Zone } from "./definition.ts";
import { hasCompleted, type Ledger, latestJobs, outcomeOf, type SeenRun } from "./ledger.ts";
import { codeOf, type World } from "./world.ts";

/** What nl reports, by question. A question has no entry if its answer has expired. */
export type Answers = Map<string, unknown>;

type Expect = World["expect"];
type Read = GetScheduleResponse & { readonly history: readonly ScheduleFiring[] };

/** Compares the history of each schedule with its ledger. */
export async function compareHistories(world: World): Promise<Answers> {
  const answers: Answers = new Map();
  const reads = new Map<Ledger, Read>();
  for (const ledger of world.live) {
    const { name } = ledger;
    const request = GetScheduleRequest.fromPartial({ name, historyLimit: 1_000 });
    const result = await getSchedule(world.nl.context, ALICE, request);
    assert(result.ok && result.value.schedule !== undefined, "a schedule can be read");
    const { history, alerts, missedRuns } = result.value.schedule;
    const read = { ...result.value, history };
    for (const entry of history) {
      compareEntry(world, ledger, entry);
      const { outcome, state, cause, timezone, version, failedStep } = entry;
      answers.set(`${name} ${entry.instant}`, [
        outcome,
        state,
        cause,
        timezone,
        version,
        failedStep,
      ]);
    }
    compareKept(world, ledger, read);
    compareDue(world, ledger, read);
    reads.set(ledger, read);
    // The alert `keep` reports what a limit has deleted, so it depends on the limits.
    const kinds = alerts.map(({ kind }) => kind).filter((kind) => kind !== "keep");
    answers.set(`alerts of ${name}`, [missedRuns, ...kinds.sort()]);
    answers.set(`runs of ${name}`, ledger.runs.size);
  }
  for (const [ledger, read] of reads) compareWaiting(world, ledger, read);
  compareFlows(world);
  compareDeadLetters(world);
  return answers;
}

function compareEntry(world: World, ledger: Ledger, entry: ScheduleFiring): void {
  const { instant, outcome, state } = entry;
  const run = ledger.runs.get(instant);
  const expect: Expect = (kind, found, expected) =>
    world.expect(`${kind} (${ledger.name} ${instant})`, found, expected);
  if (ledger.owed.delete(instant))
    expect("a time runs or waits", ["started", "waiting"].includes(outcome), true);
  if (run === undefined) {
    compareUnstarted(expect, entry);
    return;
  }
  expect("the outcome", state ?? outcome, outcomeOf(run));
  const written = `${run.definition.steps} ${run.definition.version}`;
  if (entry.version)
    expect("the version", world.versions.getOrInsert(entry.version, written), written);
  const isWhole = run.jobs.every(world.isStored);
  if (isWhole === run.jobs.some(world.isStored))
    expect("the jobs are stored", !entry.isExpired, isWhole);
  compareDetails(expect, entry, run);
}

function compareUnstarted(expect: Expect, { outcome, detail }: ScheduleFiring): void {
  expect("a time has started", outcome === "started", false);
  if (outcome === "skipped") expect("a skipped time has a reason", detail !== "", true);
}

function compareDetails(expect: Expect, entry: ScheduleFiring, run: SeenRun): void {
  const { steps } = run.definition;
  expect("the date that the jobs saw", dateIn(run.at, entry.timezone as Zone), run.date);
  expect("the cause", entry.cause, run.cause);
  if (entry.state === "running") return;
  expect("a rerun is named", Boolean(entry.rerunId), run.jobs.length > steps.length);
  if (entry.state === "cancelled") return;
  expect("the duration is known", Boolean(entry.startedAt && entry.finishedAt), true);
  const failed = latestJobs(run).find(({ end }) => end === "failed");
  if (steps.length > 1) expect("the failed step", entry.failedStep, failed?.step);
}

/** A run may leave the history only behind enough newer ones, and nl must state that. */
function compareKept(world: World, ledger: Ledger, { history, incompleteUntil = 0 }: Read): void {
  const listed = new Set(history.map(({ instant }) => instant));
  const oldestKept = history.at(-LIMITS.runRecords)?.instant ?? 0;
  const { lastSuccess, name } = ledger;
  for (const run of ledger.runs.values().filter((one) => !listed.has(one.at))) {
    const { at, jobs } = run;
    const isKept = !run.hasLostRecord && (at > oldestKept || run === lastSuccess);
    world.expect("a record is lost", isKept || jobs.some(world.isStored) ? [name, at] : [], []);
    run.hasLostRecord = true;
    world.expect("a record is missing without a note", at > incompleteUntil ? [name, at] : [], []);
  }
}

/** Each time that came has an entry, or is among the missed times that an entry counts. */
function compareDue(
  world: World,
  ledger: Ledger,
  { history, incompleteUntil = 0, schedule }: Read,
): void {
  const since = Math.max(incompleteUntil, ledger.createdAt);
  for (const at of ledger.due
    .keys()
    .filter((one) => one > since && one <= (schedule?.lastAt ?? 0))) {
    const isCovered = history.some(
      ({ instant, missedAfter }) => instant === at || (instant < at && missedAfter),
    );
    world.expect("a time has no record", isCovered ? [] : [ledger.name, at], []);
  }
}

function compareWaiting(world: World, ledger: Ledger, { waitingRuns, schedule }: Read): void {
  const needed = world.ledger(ledger.definition.needs);
  if (world.isPaused || ledger.isPaused || schedule?.waiting.length) return;
  if (needed?.definition.owner !== ledger.definition.owner) return;
  for (const { instant, detail } of waitingRuns) {
    const run = needed.runs.get(needed.neededTime(instant));
    const isReady = hasCompleted(run) && !run?.hasLostRecord && ledger.due.get(instant) === needed;
    if (/no success on record|unknown|older than/.test(detail)) world.hasActedOnExpired = true;
    world.expect("a run waits although it has its data", isReady ? [instant, detail] : [], []);
  }
}

function compareFlows(world: World): void {
  const { state } = world.nl;
  const flows = new Map(allFlows(state).map((flow) => [flow.id, flow]));
  for (const { id, links } of state.jobs.values()) {
    if (!links?.flow) continue;
    world.expect("a job has outlived its flow", flows.has(links.flow) ? "" : id, "");
  }
  for (const { id, jobs } of flows.values()) {
    const isUsed = jobs.some(
      ({ jobId }) => state.jobs.has(jobId) || world.jobs.get(jobId)?.run.jobs.some(world.isStored),
    );
    world.expect("a flow has outlived its jobs", isUsed ? "" : id, "");
  }
}

function compareDeadLetters(world: World): void {
  for (const id of world.nl.state.records(DEAD_LETTER).keys()) {
    const run = world.jobs.get(id)?.run;
    const isRepaired = run && hasCompleted(run.ledger.runs.get(run.at));
    world.expect("a repaired run has a dead letter", isRepaired ? id : "", "");
  }
}

/** `--date`, and what a backfill of that date would skip. */
export async function compareDate(world: World, run: SeenRun): Promise<void> {
  const { ledger, date, at, jobs } = run;
  await compareBackfill(world, run);
  const request = GetRunRequest.fromPartial({ name: ledger.name, date });
  const found = await getRun(world.nl.context, ALICE, request);
  if (isAboutOtherTime(world, run, found)) return;
  const answer = found.ok
    ? [found.value.flow?.scheduledAt ?? at, found.value.flow?.state]
    : codeOf(found);
  if (answer === "expired" && !jobs.every(world.isStored)) return;
  world.expect(`the run of ${ledger.name} for ${date}`, answer, [at, outcomeOf(run)]);
}

/** A date can have several times: manual runs, and those of the definitions around an edit. */
function isAboutOtherTime(
  world: World,
  run: SeenRun,
  found: Awaited<ReturnType<typeof getRun>>,
): boolean {
  if (found.ok)
    return found.value.waiting !== undefined || (sharesDate(run) && !run.jobs.some(world.isStored));
  return found.error.code === "ambiguous_id" && sharesDate(run);
}

async function compareBackfill(world: World, { ledger, date }: SeenRun): Promise<void> {
  const { name } = ledger;
  const request = BackfillScheduleRequest.fromPartial({
    name,
    from: date,
    to: date,
    dryRun: true,
    ignoreNeeds: true,
  });
  const plan = await backfillSchedule(world.nl.context, ALICE, request);
  for (const time of plan.ok ? plan.value.times : []) {
    if (time.isBeforeRecords || time.isUnknown) continue;
    const effects = plan.ok ? plan.value.effects : [];
    const named = effects.filter(({ instants }) => instants.includes(time.at));
    const expected = isSkipped(
      ledger,
      { at: time.at, date },
      new Set(named.map(({ kind }) => kind)),
    );
    world.expect("a backfill skips", [time.at, time.skip], [time.at, expected]);
  }
}

/** A time is skipped if it has succeeded. An exception needs a cause, and an effect that names it. */
function isSkipped(
  { runs, definition }: Ledger,
  { at, date }: Pick<SeenRun, "at" | "date">,
  effects: ReadonlySet<string>,
): boolean {
  const own = runs.get(at);
  const hasDate = runs
    .values()
    .some((one) => one.date === date && one.cause !== "manual" && hasCompleted(one));
  if (hasDate && effects.has("skipped")) return true;
  if (own?.date !== date && effects.has("replaced")) return false;
  if (definition.needs !== null && effects.has("repeated")) return false;
  return hasCompleted(own);
}

const sharesDate = ({ ledger, at, date }: SeenRun): boolean =>
  ledger.runs.values().some((one) => one.at !== at && one.date === date) ||
  [...ledger.due.keys(), ...ledger.requested].some(
    (one) =>
      !ledger.runs.has(one) && ledger.zones.values().some((zone) => dateIn(one, zone) === date),
  );
