import { assert } from "../../../engine/lib/assert.ts";
import { FEATURE_LEVEL } from "../../../engine/model/feature-level.ts";
import type { JobId } from "../../../engine/model/ids.ts";
import type { Subject } from "../../../engine/model/notifications/notification-subject.ts";
import { backfillSchedule } from "../../../engine/schedules/api/backfill-schedule.ts";
import { runSchedule } from "../../../engine/schedules/api/change-schedule.ts";
import { getRun } from "../../../engine/schedules/api/get-run.ts";
import { encodeSpec } from "../../../engine/state/jobs/spec-codec.ts";
import { specOf } from "../../../engine/state/jobs/spec-of.ts";
import { firingText } from "../../../engine/ui/view/schedule-text.ts";
import {
  BackfillScheduleRequest,
  RunScheduleRequest,
  type ScheduleFiring,
} from "../../../proto/gen/nl/v1/schedules.ts";
import { ALICE } from "../api-cluster.ts";
import { type Exit, LoadCluster, successOf, type Task } from "../loads/load-cluster.ts";
import { HOUR } from "../weeks/definition.ts";

export const [FAILED, EMPTY] = [1, 99];
export const STEP = { run: "work" };
export const POLL = { ...STEP, empty_on_exit: EMPTY };
export const CARRY = { ...STEP, result: { from: "stdout", format: "text" }, carry: true };
export const HOURLY = { cron: "0 * * * *" };

/** A result, an exit code, the whole report, or `lost`. */
type End = string | number | Exclude<Exit, string>;

/** By step: its end, or one for each attempt. Any other step completes. */
type Script = Readonly<Record<string, End | readonly End[]>>;

const MIDNIGHT = Date.UTC(2030, 0, 7);

export const timeOfHour = (hour: number): string =>
  `${new Date(MIDNIGHT + hour * HOUR).toISOString().slice(0, 19)}Z`;

/** The hourly schedule `load`, whose steps end as a test specifies. Its first time is hour 1. */
export class ScriptedLoad {
  /** Those of the last action. */
  tasks: Task[] = [];
  /** The kinds of the alerts that were sent, also of those that ended at once. */
  readonly alerted = new Set<string>();
  /** Of every notification that was sent. */
  readonly subjects: Subject[] = [];
  #script: Script = {};
  #hour = 0;
  readonly cluster: LoadCluster;

  private constructor(options: { readonly seed: number; readonly level?: number }) {
    this.cluster = new LoadCluster({
      ...options,
      startAt: MIDNIGHT + 1_000,
      settings: {},
      run: (task) => this.#exit(task),
      listItems: () => [],
      onMessage: (subject) => {
        this.subjects.push(subject);
        if (subject.kind === "alert") this.alerted.add(subject.alert.kind);
      },
    });
  }

  static async create(fields: object, level = FEATURE_LEVEL): Promise<ScriptedLoad> {
    const load = new ScriptedLoad({ seed: 1, level });
    await load.apply(fields);
    return load;
  }

  /** Continues a recorded history of an older level, after the upgrade. */
  static upgraded(name: string): ScriptedLoad {
    // The seed of the recording would repeat its job ids.
    const load = new ScriptedLoad({ seed: 2 });
    const { nl } = load.cluster;
    nl.upgradeFrom(name);
    load.cluster.changeLeader();
    load.#hour = Math.floor((nl.now - MIDNIGHT) / HOUR);
    return load;
  }

  get cursor(): string | undefined {
    return this.cluster.status("load").carried?.value;
  }

  get received(): readonly (string | undefined)[] {
    return this.tasks.map(({ env }) => env["NL_PREVIOUS_RESULT"]);
  }

  async apply(fields: object): Promise<void> {
    await this.cluster.apply("load", { ...HOURLY, ...fields });
  }

  passHours(count: number, script: Script = {}): void {
    for (let left = count; left > 0; left--) this.skipToHour(this.#hour + 1, script);
  }

  skipToHour(hour: number, script: Script): void {
    const { nl } = this.cluster;
    this.#hour = hour;
    nl.wait(MIDNIGHT + hour * HOUR + 1_000 - nl.now);
    this.settle(script);
  }

  settle(script: Script): void {
    [this.#script, this.tasks] = [script, []];
    this.cluster.settle();
  }

  run(hour = this.#hour, name = "load"): ScheduleFiring {
    const run = this.cluster.runAt(name, MIDNIGHT + hour * HOUR);
    assert(run !== undefined, "that hour has a run");
    return run;
  }

  text = (hour = this.#hour, name = "load"): string => firingText(this.run(hour, name));

  alerts = (name = "load"): string =>
    this.cluster
      .status(name)
      .alerts.map(({ kind, detail }) => `${kind}: ${detail}`)
      .join();

  find = (date: string) => getRun(this.cluster.context, ALICE, { name: "load", date });

  /** Repeats the last job with another variable, as a leader of 1.6.0 does on request. */
  async rerunAsOtherWork(TARGET: string, script: Script = {}): Promise<void> {
    const { nl, newId } = this.cluster;
    const { id = "" } = successOf(await this.find("last")).steps[0]?.job ?? {};
    const job = nl.state.jobs.get(id as JobId);
    assert(job !== undefined, "the last run has a job");
    const spec = encodeSpec({ ...specOf(job.spec), env: { TARGET } });
    nl.apply({ kind: "submit-jobs", jobs: [{ jobId: newId(), spec, rerunOf: job.id }] });
    this.settle(script);
  }

  async start(fields: Partial<RunScheduleRequest>, script: Script) {
    const request = RunScheduleRequest.fromPartial({
      name: "load",
      jobId: this.cluster.newId(),
      ...fields,
    });
    const result = await runSchedule(this.cluster.context, ALICE, request);
    this.settle(script);
    return result;
  }

  async backfill(first: number, last: number, script: Script) {
    const range = { from: timeOfHour(first), to: timeOfHour(last), rerun: true };
    const request = BackfillScheduleRequest.fromPartial({
      name: "load",
      backfillId: this.cluster.newId(),
      ...range,
    });
    successOf(await backfillSchedule(this.cluster.context, ALICE, request));
    this.settle(script);
    const { backfill } = await this.cluster.get("load");
    assert(backfill !== undefined, "the backfill has started");
    return backfill;
  }

  #exit(task: Task): Exit {
    const ends = [this.#script[task.name] ?? 0].flat();
    const end =
      ends[this.tasks.filter(({ name }) => name === task.name).length] ?? ends.at(-1) ?? 0;
    this.tasks.push(task);
    if (typeof end === "object" || end === "lost") return end;
    return typeof end === "string" ? { exitCode: 0, carriedResult: end } : { exitCode: end };
  }
}
