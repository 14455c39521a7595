import { HOST_LABEL } from "../../../engine/model/jobs/constraints.ts";
import { SHUTDOWN_DETAIL } from "../../../engine/model/node/shutdown.ts";
import { runSchedule } from "../../../engine/schedules/api/change-schedule.ts";
import { node, nodeInfo } from "../../../engine/state/testing/test-cluster.ts";
import { ALICE } from "../api-cluster.ts";
import { type Exit, LoadCluster, type Task } from "../loads/load-cluster.ts";

/** A `lost` node starts its task again. Any other keeps it, and it makes no progress. */
export const ABSENCES = ["silent", "lost", "drained", "full", "renamed"] as const;
export type Absence = (typeof ABSENCES)[number];

/** One attempt. `previousAt` is 0 without `NL_PREVIOUS_AT`. */
export type Start = Pick<Task, "schedule" | "at"> & {
  readonly now: number;
  readonly previousAt: number;
  /** The carried result, which is the number of a time. */
  readonly received: string | undefined;
};

export const MINUTE = 60_000;
export const INTERVAL = 5 * MINUTE;
export const EVERY_INTERVAL = { cron: "*/5 * * * *", run: "./load", notify: "command" };
/** Only such a schedule is away from a `renamed` node. */
export const ON_LAPTOP = { require: { [HOST_LABEL]: "laptop" } };
const MIDNIGHT = Date.UTC(2027, 0, 4);

/** The scheduled times count from 1. */
export const time = (number: number): number => MIDNIGHT + number * INTERVAL;
export const numberOf = (at: number): number => (at - MIDNIGHT) / INTERVAL;

/** Schedules whose only node comes and goes, with the real API and leader duties. */
export class Laptop {
  readonly cluster: LoadCluster;
  readonly starts: Start[] = [];
  /** Such as `load stuck firing`. */
  readonly messages: string[] = [];
  jobMessages = 0;
  /** How long the node must be present to finish the next run of `load`. */
  workMillis = 0;
  #leftMillis = 0;
  #absence: Absence | null = null;

  constructor(seed = 1) {
    this.cluster = new LoadCluster({
      seed,
      startAt: time(0.1),
      settings: {},
      run: (task) => this.#run(task),
      listItems: () => [],
      onMessage: (subject) => {
        if (subject.kind !== "alert") {
          this.jobMessages += 1;
          return;
        }
        const { schedule, kind, state } = subject.alert;
        this.messages.push(`${schedule} ${kind} ${state}`);
      },
    });
    this.rename("laptop");
  }

  /** The numbers of the times that have started, in that order. */
  started(name = "load"): readonly number[] {
    return this.starts.filter(({ schedule }) => schedule === name).map(({ at }) => numberOf(at));
  }

  /** The outcome that the history lists for a time, also among several that were missed together. */
  async outcome(number: number, name = "load"): Promise<string | undefined> {
    const { history } = await this.cluster.get(name, { historyLimit: 200 });
    const covers = ({ instant, missedAfter = 0 }: (typeof history)[number]): boolean =>
      Number.isInteger(number - numberOf(instant)) &&
      instant <= time(number) &&
      time(number) <= instant + missedAfter * INTERVAL;
    const run = history.find(covers);
    return run && (run.instant === time(number) ? run.outcome : "missed");
  }

  leave(absence: Absence): void {
    const { cluster } = this;
    const nodeId = node(1);
    [this.#absence, cluster.isAway] = [absence, true];
    if (absence === "silent") cluster.setSilent(true);
    else if (absence === "lost") cluster.nl.apply({ kind: "mark-node", nodeId, liveness: "lost" });
    else if (absence === "full") cluster.setFull(true);
    else if (absence === "renamed") this.rename("other");
    else cluster.nl.apply({ kind: "drain-node", nodeId, deadlineMillis: 1e9, message: "" });
  }

  return(): void {
    const { cluster } = this;
    const [nodeId, absence] = [node(1), this.#absence];
    [this.#absence, cluster.isAway] = [null, false];
    if (absence === "silent") cluster.setSilent(false);
    else if (absence === "lost") cluster.nl.apply({ kind: "mark-node", nodeId, liveness: "alive" });
    else if (absence === "full") cluster.setFull(false);
    else if (absence === "renamed") this.rename("laptop");
    else cluster.nl.apply({ kind: "undrain-node", nodeId });
  }

  rename(host: string): void {
    const { nl } = this.cluster;
    const change = { labels: { [HOST_LABEL]: host } };
    nl.apply({ kind: "register-node", node: nodeInfo(1, change) });
  }

  pause(paused: boolean): void {
    this.cluster.nl.apply({ kind: "pause-schedule", name: "load", paused, mayChangeAny: true });
  }

  runNow() {
    const { cluster } = this;
    const request = { name: "load", jobId: cluster.newId(), parameters: {} };
    return runSchedule(cluster.context, ALICE, request);
  }

  /** Lets the leader and the node work until the time with this number, or a little longer. */
  until(number: number): void {
    const { cluster } = this;
    while (cluster.nl.now < time(number)) {
      const before = cluster.nl.now;
      cluster.settle();
      if (this.#absence !== null || this.#leftMillis <= 0) continue;
      this.#leftMillis -= cluster.nl.now - before;
      if (this.#leftMillis <= 0) cluster.finishRunning();
    }
  }

  /** The machine is off until the time with this number, so a running task has to start again. */
  outage(number: number): void {
    const { cluster } = this;
    cluster.finishRunning({ end: "drained", detail: SHUTDOWN_DETAIL });
    cluster.nl.wait(time(number) - cluster.nl.now);
    cluster.changeLeader();
  }

  #run({ schedule, at, env, carry }: Task): Exit | "running" {
    const previousAt = Date.parse(env["NL_PREVIOUS_AT"] ?? "") || 0;
    const received = env["NL_PREVIOUS_RESULT"];
    this.starts.push({ schedule, at, previousAt, received, now: this.cluster.nl.now });
    if (carry) return { exitCode: 0, carriedResult: `${numberOf(at)}` };
    if (schedule !== "load" || this.workMillis === 0) return { exitCode: 0 };
    this.#leftMillis = this.workMillis;
    return "running";
  }
}
