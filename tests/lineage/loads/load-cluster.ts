import type { ApiContext } from "../../../engine/api/pipeline/context.ts";
import type { LeaderSettings } from "../../../engine/leader/settings.ts";
import { assert } from "../../../engine/lib/assert.ts";
import type { Result } from "../../../engine/lib/result.ts";
import { FEATURE_LEVEL } from "../../../engine/model/feature-level.ts";
import type { JobId } from "../../../engine/model/ids.ts";
import type { JobSpec } from "../../../engine/model/job-spec.ts";
import type { Subject } from "../../../engine/model/notifications/notification-subject.ts";
import { jobInputs } from "../../../engine/scheduler/inputs/job-inputs.ts";
import { lostWork } from "../../../engine/scheduler/inputs/lost-work.ts";
import { healthMessage } from "../../../engine/schedules/api/alerts.ts";
import { putSchedule } from "../../../engine/schedules/api/put-schedule.ts";
import { carriedMessage, getSchedule } from "../../../engine/schedules/api/read-schedules.ts";
import { scheduleHistory } from "../../../engine/schedules/api/schedule-history.ts";
import { undecidedInstant } from "../../../engine/schedules/calendar/planned-time.ts";
import { readSchedule } from "../../../engine/schedules/documents/read-schedule.ts";
import { failDoubtfulWork } from "../../../engine/schedules/leader/fail-doubtful-work.ts";
import { scheduleToMessage } from "../../../engine/schedules/model/schedule-message.ts";
import { SCHEDULE, type Schedule } from "../../../engine/schedules/state/schedule.ts";
import type { Job } from "../../../engine/state/cluster-state.ts";
import type { AttemptReport } from "../../../engine/state/command.ts";
import { encodeSpec } from "../../../engine/state/jobs/spec-codec.ts";
import { specOf } from "../../../engine/state/jobs/spec-of.ts";
import { NOTIFICATION, storedContent } from "../../../engine/state/notifications/notification.ts";
import { encodeState } from "../../../engine/state/snapshot/state-walk.ts";
import { taskSpec } from "../../../engine/state/tasks/task-spec.ts";
import { job, node, reportOf } from "../../../engine/state/testing/test-cluster.ts";
import {
  GetScheduleRequest,
  PutScheduleRequest,
  type RunEffect,
  type ScheduleFiring,
} from "../../../proto/gen/nl/v1/schedules.ts";
import { SimRandom } from "../../sim/world/sim-random.ts";
import { ACCEPTED_ERRORS } from "../accepted-errors.ts";
import { ALICE, ApiCluster } from "../api-cluster.ts";
import { Leader } from "../weeks/leader.ts";
import { callerNamed } from "../weeks/world.ts";

/** What a program knows about its attempt. */
export type Task = Pick<JobSpec, "name" | "env" | "carry" | "emptyOnExit"> & {
  readonly jobId: string;
  readonly attemptId: string;
  readonly principal: string;
  readonly schedule: string;
  /** The scheduled time. */
  readonly at: number;
  /** For each dependency with usable files, the attempts that left them. */
  readonly inputs: ReadonlyMap<string, readonly string[]>;
};

/** `lost`: the node vanishes before it reports. */
export type Exit =
  { readonly exitCode: number; readonly carriedResult?: string; readonly detail?: string } | "lost";

export type ClusterOptions = {
  readonly seed: number;
  readonly level?: number;
  readonly startAt: number;
  readonly settings: Partial<LeaderSettings>;
  /** A task that is `running` ends with `finishRunning`. */
  readonly run: (task: Task) => Exit | "running";
  /** The list that an array with `items_from` finds. */
  readonly listItems: (array: Pick<Task, "name" | "at">) => readonly string[];
  readonly onMessage: (subject: Subject) => void;
};

/** Longer than the delay of a retry, and than the polls of the leader. */
const SETTLE_MILLIS = 20_000;

export function successOf<T>(result: Result<T, object>): T {
  if (result.ok) return result.value;
  throw new Error(JSON.stringify(result.error));
}

export async function applySchedule(
  context: ApiContext,
  { name, document }: { readonly name: string; readonly document: object },
  owner = "alice",
): Promise<readonly RunEffect[]> {
  const find = () => Promise.reject(new Error("no schedule uses a template"));
  const read = successOf(await readSchedule(name, document, { written: () => null, find }));
  const request = PutScheduleRequest.fromPartial({ takeOver: true, clientLevel: FEATURE_LEVEL });
  const schedule = scheduleToMessage(
    "accept" in document ? read : { ...read, accept: ACCEPTED_ERRORS },
  );
  const put = await putSchedule(context, callerNamed(owner), { ...request, schedule });
  return successOf(put).effects;
}

/**
 * A cluster with the real API and leader duties. Only this class touches the replicated state, to
 * play the node that runs the tasks and the receiver of the notifications.
 */
export class LoadCluster {
  readonly nl: ApiCluster;
  readonly context: ApiContext;
  /** How many more jobs of `load` the node takes. */
  jobsLeft = Number.POSITIVE_INFINITY;
  /** While set, the node takes no job. */
  isAway = false;
  readonly #options: ClusterOptions;
  readonly #random: SimRandom;
  #leader: Leader;
  #lastId = 0;
  #isSilent = false;
  #isFull = false;

  constructor(options: ClusterOptions) {
    this.#options = options;
    this.#random = new SimRandom(options.seed, "cluster");
    this.nl = new ApiCluster(options.level);
    this.context = { ...this.nl.context, notifications: () => ({ hosts: [], command: "notify" }) };
    this.nl.wait(options.startAt - this.nl.now);
    this.#leader = this.#newLeader();
    this.nl.onFacts = (facts) => this.#leader.onFacts(facts);
  }

  newId = (): JobId => job(++this.#lastId);

  apply(name: string, document: object, owner = "alice"): Promise<readonly RunEffect[]> {
    return applySchedule(this.context, { name, document }, owner);
  }

  /** `nl schedule get`, by default with the latest run. */
  async get(name: string, fields: Partial<GetScheduleRequest> = {}) {
    const request = GetScheduleRequest.fromPartial({ name, historyLimit: 1, ...fields });
    const { schedule, waitingRuns } = successOf(await getSchedule(this.context, ALICE, request));
    assert(schedule !== undefined, "the response has the schedule");
    return { ...schedule, waitingRuns };
  }

  /** Some fields of `get`, from the same functions. The whole response is too slow for every stop. */
  status(name: string) {
    const { state } = this.nl;
    const schedule = this.#schedule(name);
    return {
      paused: schedule.paused,
      lastAt: schedule.lastAt,
      nextAt: undecidedInstant(schedule) ?? 0,
      alerts: healthMessage(state, name, true).alerts,
      carried: carriedMessage(state, schedule),
    };
  }

  /** The entry of `nl schedule history` for a time. */
  runAt(name: string, at: number): ScheduleFiring | undefined {
    const page = { limit: 1, before: at + 1, valuesSince: 0, namesFiles: () => true };
    const history = scheduleHistory(this.nl.state, this.#schedule(name), page);
    return history.find(({ instant }) => instant === at);
  }

  /** Until the leader and the node are idle, and no retry is due. */
  settle(): void {
    this.#work();
    do this.nl.wait(SETTLE_MILLIS);
    while (this.#work());
    const pending = [...this.nl.state.records(NOTIFICATION).values()];
    for (const { subject } of pending.flatMap((one) => storedContent(one) ?? []))
      this.#options.onMessage(subject);
    if (pending.length > 0)
      this.nl.apply({ kind: "drop-notices", ids: pending.map(({ id }) => id) });
  }

  /** Whether the leader hears the node. */
  setSilent(isSilent: boolean): void {
    this.#isSilent = isSilent;
    this.#leader.setSuspects(isSilent ? [node(1)] : []);
  }

  /** Whether the node reports a low disk. */
  setFull(isFull: boolean): void {
    this.#isFull = isFull;
    this.#leader.setLowOnDisk(isFull ? [node(1)] : []);
  }

  changeLeader(fromSnapshot = true): void {
    if (fromSnapshot) this.nl.reload();
    this.#leader = this.#newLeader();
  }

  finishRunning(end: Partial<AttemptReport> = { end: "exited", exitCode: 0 }): void {
    const { nl } = this;
    const facts = { ...end, finishedAt: nl.now };
    const reports = Array.from(nl.state.liveAttempts(node(1)), (one) => reportOf(one, facts));
    nl.apply({ kind: "report-attempts", reports });
  }

  /** Returns the function that restores the backup. */
  backUp(): () => void {
    const backup = encodeState(this.nl.state);
    return () => {
      this.nl.restore(backup);
      this.#leader = this.#newLeader();
    };
  }

  /** As the leader does it when a node is lost with the files that the waiting steps need. */
  loseFiles(): void {
    const { nl } = this;
    const waiting = [...nl.state.ready(nl.now)];
    const parts = waiting.flatMap((one) => jobInputs(nl.state, one)).flatMap((one) => one.parts);
    const lost = new Set(parts.flatMap(({ attempt }) => attempt ?? []));
    for (const { principal, spec, ...rerun } of lostWork(nl.state, { waiting, lost })) {
      const jobs = [{ ...rerun, spec: encodeSpec(spec), rerunCause: "lost-files" } as const];
      nl.apply({ kind: "submit-jobs", jobs }, principal);
    }
  }

  #schedule(name: string): Schedule {
    const schedule = this.nl.state.records(SCHEDULE).get(name);
    assert(schedule !== undefined, "the schedule exists");
    return schedule;
  }

  #newLeader(): Leader {
    const leader = new Leader(this.nl, this.#random, this.#options.settings);
    if (this.#isSilent) leader.setSuspects([node(1)]);
    if (this.#isFull) leader.setLowOnDisk([node(1)]);
    return leader;
  }

  /** Jobs run one at a time, in any order. Returns whether one ran. */
  #work(): boolean {
    const { nl } = this;
    for (let count = 0; ; count++) {
      Array.from(this.#leader.turns());
      const [array] = nl.state.waits.forItems;
      const ready = [...nl.state.ready(nl.now)].filter(
        ({ scheduled }) => !this.isAway && (this.jobsLeft > 0 || scheduled?.schedule !== "load"),
      );
      // The scheduler starts no step while its inputs are being computed again.
      const first = ready.find(({ rerunCause }) => rerunCause === "lost-files");
      if (array !== undefined) this.#fanOut(array);
      else if (ready.length > 0) this.#run(first ?? this.#random.pick(ready));
      else return count > 0;
    }
  }

  #fanOut(jobId: JobId): void {
    const array = this.nl.state.jobs.get(jobId);
    assert(array !== undefined, "a waiting array is stored");
    const { name } = specOf(array.spec);
    const items = this.#options.listItems({ name, at: array.scheduled?.at ?? 0 });
    this.nl.apply({ kind: "fan-out", jobId, items, error: "" });
  }

  #run({ id, run, scheduled }: Job): void {
    const { nl } = this;
    const nodeId = node(1);
    const number = (run?.attempt ?? 0) + 1;
    const assignment = { jobId: id, number, nodeId, cause: run?.cause ?? "first" };
    nl.apply({ kind: "assign-attempts", assignments: [assignment] });
    const attempt = [...nl.state.liveAttempts(nodeId)].find(({ jobId }) => jobId === id);
    const started = nl.state.jobs.get(id);
    assert(attempt !== undefined && started !== undefined, "a ready job is assigned");
    if (scheduled?.schedule === "load") this.jobsLeft -= 1;
    const exit = this.#options.run(this.#taskOf(started, attempt.id));
    const facts =
      typeof exit === "string"
        ? ({ phase: "running" } as const)
        : ({ end: "exited", finishedAt: nl.now, ...exit } as const);
    const reports = [
      failDoubtfulWork(nl.state, reportOf(attempt, { startedAt: nl.now, ...facts })),
    ];
    nl.apply({ kind: "report-attempts", reports });
    if (exit !== "lost") return;
    nl.apply({ kind: "mark-node", nodeId, liveness: "lost" });
    nl.apply({ kind: "mark-node", nodeId, liveness: "alive" });
  }

  #taskOf(started: Job, attemptId: string): Task {
    const { state } = this.nl;
    const { name, env, carry, emptyOnExit } = taskSpec(state, started, specOf(started.spec));
    const inputs = new Map<string, string[]>();
    for (const { directory, parts } of jobInputs(state, started)) {
      const ids = parts.flatMap(({ isCompleted, attempt }) => (isCompleted && attempt?.id) || []);
      if (ids.length > 0 && ids.length === parts.length) inputs.set(directory, ids);
    }
    const { schedule = "", at = 0 } = started.scheduled ?? {};
    const { id: jobId, principal } = started;
    return { jobId, attemptId, principal, name, env, carry, emptyOnExit, schedule, at, inputs };
  }
}
