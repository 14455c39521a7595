import { AccessService } from "../../../proto/gen/nl/v1/access.ts";
import { PutScheduleRequest, SchedulesService } from "../../../proto/gen/nl/v1/schedules.ts";
import { type Draw, seeded } from "../../../tests/support/seeded.ts";
import { FEATURE_LEVEL } from "../../model/feature-level.ts";
import type { JobId } from "../../model/ids.ts";
import type { RunFacts } from "../../model/jobs/run-facts.ts";
import { planBackfillRun } from "../../schedules/api/reruns/plan-backfill-run.ts";
import { readSchedule } from "../../schedules/documents/read-schedule.ts";
import { scheduleToMessage } from "../../schedules/model/schedule-message.ts";
import { BACKFILL, rerunsSteps } from "../../schedules/state/backfill.ts";
import { SCHEDULE } from "../../schedules/state/schedule.ts";
import type { Role } from "../../security/identity.ts";
import type { Job } from "../../state/cluster-state.ts";
import { isArray } from "../../state/jobs/job-kinds.ts";
import { job, nodeInfo, reportOf } from "../../state/testing/test-cluster.ts";
import { AccessCluster, type Holder } from "./access-cluster.ts";
import { value } from "./live-cluster.ts";

export const NAME = "sales";
export const STEPS = ["gate", "load", "report"];

/** As under `nl up`: the accounts are nl's own, so a job with `here` needs the admin role. */
export const LABELS = {
  "nl.machine": "desk",
  "nl.account/user/ann": "admin",
  "nl.account/user/boss": "admin",
};

/** The command of each step is `STEP VERSION`, and `load` also has the parameter. */
export type Definition = {
  readonly owner: string;
  readonly version: number;
  readonly steps: readonly string[];
  readonly isHere: boolean;
  /** With `isHere`: the steps have patterns, which only a stored schedule can have. */
  readonly hasPatterns?: boolean;
  readonly isArray: boolean;
  readonly team: string | undefined;
};

/** `epoch` changes with each removal and take-over. `epochs` has that of each job of a run. */
const emptyModel = () => ({
  definition: null as Definition | null,
  members: [] as readonly string[],
  epoch: 0,
  epochs: new Map<string, number>(),
});

/** One schedule, its team and its runs, with a model of who shares what. */
export class SharingWorld {
  readonly cluster = new AccessCluster();
  readonly draw: Draw;
  model = emptyModel();
  #backup = { model: emptyModel(), state: this.cluster.save() };
  #count = 0;

  constructor(seed: number) {
    this.draw = seeded(seed);
    this.#register();
  }

  get jobs(): readonly Job[] {
    return [...this.cluster.machine.state.jobs.values()];
  }

  pick<T>(items: readonly T[]): T {
    return items[this.draw(items.length)] as T;
  }

  /** Far apart, because the ids of steps and elements are derived from it. */
  newId(): JobId {
    return job(++this.#count * 1_000);
  }

  as(name: string, role: Role = "admin"): Holder {
    return this.cluster.personal(name, role, 1e12);
  }

  isShared(name: string, one?: Job): boolean {
    const { definition, members, epoch, epochs } = this.model;
    const isMember = definition?.team === "data" && members.includes(name);
    return isMember && (one === undefined || epochs.get(one.id) === epoch);
  }

  async setMembers(members: readonly string[]): Promise<void> {
    await this.cluster.administer(AccessService.setTeam, { name: "data", members: [...members] });
    this.model.members = members;
  }

  async define(definition: Definition, role: Role = "admin"): Promise<void> {
    const { owner, version, steps, isHere, isArray: hasElements, team } = definition;
    const files = definition.hasPatterns ? { artifacts: ["*.pdf"] } : { outputs: "required" };
    const jobs = steps.map((step, i) => [
      step,
      {
        // biome-ignore lint/suspicious/noTemplateCurlyInString: a placeholder of the schedule
        command: [step, `${version}`, ...(step === "load" ? ["${region}"] : [])],
        ...(i > 0 && { after: steps[i - 1] }),
        ...(step === "gate" && { approve: "Go?" }),
        ...(step === "load" && hasElements && { array: 2 }),
        ...(isHere && { here: "/home/ann", machine: "desk", ...files }),
      },
    ]);
    const parameters = [{ name: "region", default: "eu" }];
    const file = {
      cron: "@daily",
      overlap: "allow",
      accept: "empty-sandbox",
      team,
      parameters,
      jobs: Object.fromEntries(jobs),
    };
    const find = () => Promise.reject(new Error("no step uses a template"));
    const schedule = value(await readSchedule(NAME, file, { written: () => null, find }));
    const request = PutScheduleRequest.fromPartial({
      schedule: scheduleToMessage(schedule),
      takeOver: true,
      clientLevel: FEATURE_LEVEL,
    });
    value(await this.cluster.call(this.as(owner, role), SchedulesService.putSchedule, request));
    if (this.model.definition?.owner !== owner) this.model.epoch++;
    this.model.definition = definition;
  }

  /** Does what the leader would do for a backfill. */
  advanceBackfill(): void {
    const { machine } = this.cluster;
    const backfill = machine.state.records(BACKFILL).get(NAME);
    const schedule = machine.state.records(SCHEDULE).get(NAME);
    if (schedule === undefined || backfill?.state !== "running" || backfill.nextAt === null) return;
    const { backfillId, nextAt: instant } = backfill;
    const step = { name: NAME, backfillId, instant, nextAt: null };
    const run = { ...backfill, at: instant, flowId: this.newId() };
    machine.run(
      rerunsSteps(backfill)
        ? { kind: "backfill-steps", ...step, rerun: planBackfillRun(machine.state, schedule, run) }
        : { kind: "advance-backfill", ...step, runId: run.flowId },
    );
  }

  /** Runs jobs until none is queued, and ends the backfill. `onStart` sees each job first. */
  work(onStart: (one: Job) => void, failingPercent = 25, facts: Partial<RunFacts> = {}): void {
    const { machine } = this.cluster;
    const next = () => this.jobs.find((one) => one.reason === "queued" && !isArray(one));
    for (let one = next(); one !== undefined; one = next()) {
      onStart(one);
      const assignment = {
        jobId: one.id,
        number: 1,
        nodeId: nodeInfo(1).nodeId,
        cause: "first",
      } as const;
      machine.run({ kind: "assign-attempts", assignments: [assignment] });
      const end = {
        end: "exited",
        exitCode: Number(this.draw(100) < failingPercent),
        ...facts,
      } as const;
      const reports = machine.state.attemptsOf(one.id).map((attempt) => reportOf(attempt, end));
      machine.run({ kind: "report-attempts", reports });
    }
    const backfillId = machine.state.records(BACKFILL).get(NAME)?.backfillId ?? "";
    machine.run({ kind: "cancel-backfill", name: NAME, backfillId, mayChangeAny: true });
  }

  save(): void {
    this.#backup = { model: structuredClone(this.model), state: this.cluster.save() };
  }

  /** A plain snapshot has the schedule, but no teams. */
  restore(isComplete: boolean): void {
    this.cluster.restore(this.#backup.state, isComplete);
    this.model = { ...structuredClone(this.#backup.model), ...(!isComplete && { members: [] }) };
    this.#register();
  }

  #register(): void {
    const node = nodeInfo(1, { labels: LABELS, featureLevel: FEATURE_LEVEL });
    this.cluster.machine.run({ kind: "register-node", node });
  }
}
