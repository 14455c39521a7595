import type { UnixMillis } from "../../../engine/model/ids.ts";
import { type JobSpec, STDOUT_RESULT } from "../../../engine/model/job-spec.ts";
import { TO_NONE } from "../../../engine/model/notifications/receiver.ts";
import { INVITATION_PREFIX } from "../../../engine/model/users/invitation.ts";
import { BACKFILL, WHOLE_RUNS } from "../../../engine/schedules/state/backfill.ts";
import { SCHEDULE, type Schedule } from "../../../engine/schedules/state/schedule.ts";
import { BLOB } from "../../../engine/state/blobs/blob.ts";
import type { ClusterView, Job } from "../../../engine/state/cluster-state.ts";
import type { AttemptReport, CommandBody } from "../../../engine/state/command.ts";
import { grownMemoryOf } from "../../../engine/state/jobs/attempts/grow-memory.ts";
import { NOTIFICATION } from "../../../engine/state/notifications/notification.ts";
import { reportOf } from "../../../engine/state/testing/test-cluster.ts";
import { putNightly, scheduledJob } from "../../../engine/state/testing/test-schedule.ts";
import type { SimRandom } from "../../sim/world/sim-random.ts";
import { initialMember, USERS } from "./random-cluster-commands.ts";
import { type Generator, mint, SCHEDULE_NAMES } from "./random-job-commands.ts";
import { pickOrOmit } from "./random-spec.ts";
import { firingFields } from "./random-v1-job-commands.ts";

/** `load` carries a result and can be empty. `digest` needs it, and `mailing` needs `digest`. */

const MINUTE = 60_000;
const HOUR = 60 * MINUTE;
const NAMES = ["load", "digest", "mailing"];
const EMPTY_EXIT_CODE = 99;
const ZONE = { timezone: "Europe/Paris", offsetMillis: HOUR };

const step = (name: string, change: Partial<JobSpec>) =>
  scheduledJob({ name, priority: 100, ...change });

const findSchedule = (view: ClusterView, name: string): Schedule | undefined =>
  view.records(SCHEDULE).get(name);

export const putLoad: Generator = (random, { now }) => {
  const to = random.pick(["command", "mailto:data@example.com", TO_NONE]);
  const notify = [{ to, when: "failure", secret: "" }] as const;
  const result = { result: STDOUT_RESULT, carry: random.chance(0.9) };
  const extract = step("extract", { ...result, emptyOnExit: EMPTY_EXIT_CODE, notify });
  const after = [{ job: "extract", when: "success" }] as const;
  const store = step("store", { after, artifacts: ["*.csv"], notify });
  const order = {
    when: { kind: "cron", cron: "0 2 * * *; 30 14 * * 1-5" },
    timezone: ZONE.timezone,
    overlap: random.pick(["skip", "queue", "replace"] as const),
    jobs: random.chance(0.7) ? [extract, store] : [extract],
    keepRuns: 3,
    failingRuns: pickOrOmit(random, [2, 3]),
    doneBy: pickOrOmit(random, ["07:00"]),
    team: pickOrOmit(random, ["data", "web"]),
  } as const;
  return {
    ...putNightly(order),
    name: "load",
    alert: { noSuccessForMillis: HOUR, runningForMillis: 0, alertFailing: true },
    nextAt: (now + MINUTE) as UnixMillis,
    nextWall: now + MINUTE + ZONE.offsetMillis,
    takeOver: true,
  };
};

const putDependent: Generator = (random) => {
  const position = random.below(NAMES.length - 1);
  const [needed = "", name = ""] = NAMES.slice(position);
  const order = { needs: [needed], jobs: [step(name, {})], timezone: ZONE.timezone };
  return { ...putNightly(order), name, takeOver: true };
};

export const fire: Generator = (random, { state, now }) => {
  const schedule = findSchedule(state, random.pick(["load", ...NAMES]));
  if (schedule === undefined) return null;
  const firing = firingFields(schedule, mint(random), now);
  const [waiting, blocked] = [schedule.waiting[0], schedule.blocked?.at(-1)];
  if (waiting !== undefined) return { ...firing, cause: "waiting", instant: waiting };
  if (blocked !== undefined && random.chance(0.5))
    return { ...firing, cause: "needs", instant: blocked.at };
  if (schedule.needs === undefined && random.chance(0.1))
    return { ...firing, cause: "asked", instant: now, previousResult: `${random.below(100)}` };
  const needs = schedule.needs?.map((name) => ({
    schedule: name,
    at: findSchedule(state, name)?.lastAt ?? null,
    isExcepted: random.chance(0.3),
  }));
  const wallTime = now + ZONE.offsetMillis;
  const lastAt = schedule.lastAt - random.pick([0, 0, 0, 0, MINUTE]);
  const walls = { wallTime, nextWall: wallTime + MINUTE, lastAt };
  return { ...firing, ...walls, ...(needs && { needs }), cause: "due", instant: now };
};

const isOfLoad = ({ scheduled }: Job): boolean => NAMES.includes(scheduled?.schedule ?? "");

/** The other jobs fill the queue, so a run would rarely finish before its next time. */
const advanceRun: Generator = (random, { state, now }) => {
  const ready = [...state.ready(now)].find(isOfLoad);
  if (ready !== undefined) {
    const { id: jobId, run, spec } = ready;
    const next = { number: (run?.attempt ?? 0) + 1, cause: run?.cause ?? "first" } as const;
    const where = { nodeId: initialMember(random), grownMemoryBytes: grownMemoryOf(spec) };
    return { kind: "assign-attempts", assignments: [{ jobId, ...next, ...where }] };
  }
  const attempt = [...state.nodes.keys()]
    .flatMap((id) => state.liveAttempts(id))
    .find(({ jobId }) => [state.jobs.get(jobId) ?? []].flat().some(isOfLoad));
  if (attempt === undefined) return null;
  const exit = { startedAt: now, finishedAt: now, end: "exited", ...randomExit(random) } as const;
  return { kind: "report-attempts", reports: [reportOf(attempt, exit)] };
};

function randomExit(random: SimRandom): Partial<AttemptReport> {
  if (random.chance(0.5)) return { exitCode: 0, carriedResult: `${random.below(1_000)}` };
  const empty = { exitCode: EMPTY_EXIT_CODE };
  return random.pick([empty, empty, { ...empty, isOverruled: true }, { exitCode: 1 }]);
}

const backfillLoad: Generator = (random, { state, now }) => {
  const schedule = findSchedule(state, "load");
  if (schedule === undefined) return null;
  const { id: name, revision, when, timezone, startsAt, lastAt } = schedule;
  const backfill = state.records(BACKFILL).get(name);
  if (backfill?.state === "running") {
    const { backfillId, nextAt: instant } = backfill;
    const wall = instant !== null && { wallTime: instant + ZONE.offsetMillis };
    const cursor = { backfillId, instant, nextAt: null, runId: mint(random) };
    return { kind: "advance-backfill", name, ...cursor, ...wall };
  }
  const from = random.pick([lastAt, (now - HOUR) as UnixMillis]);
  const range = { from, to: from, total: 1, maxParallel: 1, rerun: random.chance(0.5) };
  const plan = { backfillId: mint(random), when, timezone, startsAt, ...range, ...WHOLE_RUNS };
  return { kind: "start-backfill", name, revision, plan };
};

const passDeadline: Generator = (random, { state, now }) => {
  const from = now - random.pick([MINUTE, HOUR]);
  const dueAt = random.pick([0, findSchedule(state, "load")?.lastAt ?? 0, now - 1]);
  const deadlines = [{ name: "load", at: now, from, dueAt, workFrom: from }];
  return { kind: "review-alerts", names: NAMES, deadlines };
};

const keepNotes = (random: SimRandom, lostIds: readonly string[]) => [
  { schedule: random.pick(["load", ...SCHEDULE_NAMES]), detail: "the store is full", lostIds },
];

/** Gives up a copy of a scheduled job's files, or only reports that kept runs are at risk. */
const trimKeptFiles: Generator = (random, { state }) => {
  const nodeId = initialMember(random);
  const trimmed = [...state.records(BLOB).values()]
    .filter(({ content, holders }) => content === "files" && holders.includes(nodeId))
    .slice(-3)
    .flatMap(({ id }) => (random.chance(0.7) ? [id] : []));
  return {
    kind: "trim-blobs",
    nodeId,
    redundant: [],
    copied: [],
    trimmed,
    heldCount: state.blobs.heldCount(nodeId),
    replicatedCount: state.blobs.replicatedCount(nodeId),
    heldBack: [],
    keepNotes: keepNotes(random, trimmed),
  };
};

const collectKeptJobs: Generator = (random, { state }) => {
  const jobIds = [...state.finished()].filter(isOfLoad).map(({ id }) => id);
  const oldest = jobIds.slice(0, -6);
  if (oldest.length === 0) return null;
  const rule = "room";
  return { kind: "collect-jobs", jobIds: oldest, rule, keepNotes: keepNotes(random, oldest) };
};

const sendMail: Generator = (random, { state }) => ({
  kind: "drop-notices",
  ids: [...state.records(NOTIFICATION).keys()].slice(0, 2),
  mail: { receiver: `receiver-${random.below(3)}`, title: random.pick(["load", "node n2", ""]) },
});

const rejectMail: Generator = (random) => ({
  kind: "record-delivery",
  receiver: `receiver-${random.below(3)}`,
  owner: `user/${random.pick(USERS)}`,
  host: "example.com",
  problem: "the mail server rejected the email with status 550",
  reply: "550 no such user",
  retryAfterMillis: 0,
  dropped: 0,
});

const reportClock: Generator = (random) => {
  const alert = { kind: random.pick(["clock", "clocks_disagree"]), detail: "it is 5m00s ahead" };
  const alerts = random.chance(0.5) ? [alert] : [];
  const nodes = [{ nodeId: initialMember(random), status: "ready", cause: "", alerts }];
  return { kind: "record-events", term: 0, nodes };
};

/** The entries of an invitation: it adds the user to a team, is listed, and is used up. */
const invite: Generator = (random, { now }) => {
  const user = random.pick([...USERS, "dora"]);
  const credentialId = `token/${INVITATION_PREFIX}${random.below(10)}`;
  const token = { credentialId, expiresAt: (now + HOUR) as UnixMillis };
  return random.pick([
    { kind: "set-team", name: random.pick(["data", "web"]), members: [user], adds: true },
    { kind: "add-credential", ...token, user, role: "submitter", note: "invitation" },
    { kind: "revoke-credential", ...token },
  ] as const);
};

/** These schedules mostly have one owner, as `needs` requires, whom no command limits or disables. */
export function userFor(random: SimRandom, body: CommandBody): string {
  const isOwn = body.kind === "put-schedule" && NAMES.includes(body.name) && random.chance(0.9);
  return isOwn ? "erin" : random.pick(USERS);
}

/** What feature level 10 adds, each with its weight. */
export const LEVEL_10_GENERATORS: readonly (readonly [number, Generator])[] = [
  [4, putLoad],
  [2, putDependent],
  [30, fire],
  [80, advanceRun],
  [4, backfillLoad],
  [4, passDeadline],
  [3, trimKeptFiles],
  [1, collectKeptJobs],
  [3, sendMail],
  [1, rejectMail],
  [2, reportClock],
  [3, invite],
];
