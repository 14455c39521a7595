import type { Subject } from "../../../engine/model/notifications/notification-subject.ts";
import { runSchedule } from "../../../engine/schedules/api/change-schedule.ts";
import { node } from "../../../engine/state/testing/test-cluster.ts";
import { SimRandom } from "../../sim/world/sim-random.ts";
import { ALICE } from "../api-cluster.ts";
import { type Exit, LoadCluster, successOf, type Task } from "../loads/load-cluster.ts";
import { DAY, MINUTE } from "../weeks/definition.ts";
import { expectedAlerts, missedTimes, plainSchedules } from "./conditions.ts";
import { hasColour } from "./has-colour.ts";
import { MessageCheck } from "./message-check.ts";
import { repair } from "./operator.ts";
import { lostRows, RepeatCheck } from "./row-checks.ts";
import {
  DEADLINE_HOUR,
  documentsOf,
  type Incident,
  isPeriod,
  isWithin,
  nextHour,
  type Period,
  type Scenario,
  START,
  timeText,
} from "./scenario.ts";
import type { Delivered } from "./script.ts";
import type { Violation } from "./violation.ts";
import { WorkLog } from "./work-log.ts";

type Stop = { readonly now: number; readonly act?: () => unknown };

/** A poll may end a minute after its deadline. */
const GRACE_MILLIS = 2 * MINUTE;

/** A scenario on a cluster. Its checks see only the sinks, the steps' log, messages and colours. */
export class History {
  readonly cluster: LoadCluster;
  readonly log: WorkLog;
  readonly violations: Violation[] = [];
  /** In the order in which they happened. */
  readonly trace: { readonly now: number; readonly text: () => string }[] = [];
  readonly #scenario: Scenario;
  readonly #random: SimRandom;
  readonly #repeats: RepeatCheck;
  readonly #messageCheck: MessageCheck;
  readonly #messages: Subject[] = [];
  readonly #electionRate: number;
  #checkedAt = START;
  #lastAt = 0;

  constructor(scenario: Scenario) {
    const { seed, incidents, alerts } = scenario;
    this.#scenario = scenario;
    this.#random = new SimRandom(seed, "elections");
    this.#electionRate = incidents.find((one) => one.kind === "elections")?.rate ?? 0;
    this.log = new WorkLog(scenario);
    this.#repeats = new RepeatCheck(scenario, this.log);
    this.#messageCheck = new MessageCheck(alerts.failing);
    this.cluster = new LoadCluster({
      seed,
      startAt: START,
      settings: { jobsKeptMillis: 30 * DAY },
      run: (task) => this.#run(task),
      listItems: ({ name, at }) => (this.log.isClosed(at, name) ? [] : ["item"]),
      onMessage: (subject) => this.#onMessage(subject),
    });
  }

  async run(bySh: Delivered): Promise<void> {
    const scenario = this.#scenario;
    const documents = documentsOf(scenario);
    for (const [name, document] of Object.entries(documents))
      await this.cluster.apply(name, document);
    this.settle();
    for (const stop of this.#stops()) await this.#visit(stop);
    this.#report(lostRows(scenario, this.log, bySh));
    this.#report(this.#falseColours());
    for (const at of scenario.times.filter((one) => this.log.workOf(one) === "failed"))
      await this.#visit({ now: this.cluster.nl.now, act: () => this.#repair(at, "failed") });
    const stored = Object.keys(documents).flatMap((name) => this.cluster.status(name).alerts);
    const alerts = [
      ...this.#messageCheck.active,
      ...stored.map((one) => `${one.schedule} ${one.kind}`),
    ];
    this.#report(
      alerts.map((one) => ({ promise: "recovery", what: `${one} remains`, detail: "" })),
    );
  }

  settle(): void {
    const count = this.#messages.length;
    this.#mayElect();
    this.cluster.settle();
    // An alert whose cause has already passed ends at the leader's next review.
    if (this.#messages.length > count) this.settle();
  }

  #stops(): readonly Stop[] {
    const { times, incidents, alerts } = this.#scenario;
    const deadlines = new Set(times.map((at) => nextHour([DEADLINE_HOUR], at) + GRACE_MILLIS));
    const regular = [...times, ...(alerts.hasDeadline ? deadlines : [])];
    const outages = incidents.filter(isPeriod).filter(({ kind }) => kind === "outage");
    return [
      ...regular.flatMap((now) => (outages.some((one) => isWithin(one, now)) ? [] : { now })),
      ...incidents.flatMap((incident) => this.#stopsOf(incident)),
    ]
      .filter(({ now }) => now <= (times.at(-1) ?? 0))
      .sort((a, b) => a.now - b.now);
  }

  #stopsOf(incident: Incident): readonly Stop[] {
    if (incident.kind === "repair")
      return [{ now: incident.now, act: () => this.#repair(incident.at, incident.how) }];
    if (!isPeriod(incident)) return [];
    return [
      { now: incident.from, act: () => this.#begin(incident) },
      { now: incident.until, act: () => this.#end(incident) },
    ];
  }

  async #begin({ kind }: Period): Promise<void> {
    const { cluster } = this;
    this.#note(() => `the ${kind} begins`);
    if (kind === "dump") {
      const request = { name: "dump", jobId: cluster.newId(), parameters: {} };
      successOf(await runSchedule(cluster.context, ALICE, request));
    } else if (kind === "drain") {
      cluster.nl.apply({ kind: "drain-node", nodeId: node(1), deadlineMillis: 0, message: "" });
      cluster.jobsLeft = 0;
    }
    this.settle();
  }

  #end({ kind }: Period): void {
    const { cluster } = this;
    this.#note(() => `the ${kind} ends`);
    if (kind === "outage") cluster.changeLeader();
    else if (kind === "dump") cluster.finishRunning();
    else cluster.nl.apply({ kind: "undrain-node", nodeId: node(1) });
    cluster.jobsLeft = Number.POSITIVE_INFINITY;
    this.settle();
  }

  async #repair(at: number, how: Parameters<typeof repair>[2]): Promise<void> {
    this.#note(() => `repair ${timeText(at)}: ${how}`);
    await repair(this, at, how);
  }

  async #visit({ now, act = () => this.settle() }: Stop): Promise<void> {
    const [scenario, { log }, { nl }] = [this.#scenario, this, this.cluster];
    nl.wait(Math.max(0, now - nl.now));
    const count = log.attempts.length;
    const before = expectedAlerts(scenario, log, nl.now);
    await act();
    const final = log.attempts
      .slice(count)
      .filter((one) => log.latestOf(one.task.at).includes(one));
    for (const { task } of final) this.#repeats.onEnd(task.at);
    const due = scenario.times.filter((at) => this.#checkedAt < at && at < nl.now);
    const interval = {
      messages: this.#messages.splice(0),
      failed: final.flatMap(({ task, result }) => (result === "failed" ? task.at : [])),
      missed: missedTimes({ scenario, times: due.map((at) => ({ at, work: log.workOf(at) })) }),
      hasSuccess: final.some(({ task }) => log.workOf(task.at) !== "failed"),
      hasDeadline: nextHour([DEADLINE_HOUR], this.#checkedAt) < nl.now,
      before,
      after: expectedAlerts(scenario, log, nl.now),
    };
    this.#report(this.#messageCheck.check(interval));
    this.#checkedAt = nl.now;
  }

  #run(task: Task): Exit | "running" {
    if (task.schedule === "dump") return "running";
    const isRegular = task.schedule === "load" && !this.log.fixed.has(task.at);
    // Late runs follow each other without a stop.
    if (isRegular && task.at !== this.#lastAt) this.#repeats.onEnd(this.#lastAt);
    if (isRegular) this.#lastAt = task.at;
    const exit = this.log.run(task, this.cluster.nl.now);
    const attempt = task.schedule === "load" ? this.log.attempts.at(-1) : undefined;
    const work = () => (attempt ? `${attempt.result} [${attempt.rows.map(timeText)}]` : "ok");
    this.#note(() => `  ${task.name} of ${timeText(task.at)}: ${work()}`);
    if (isRegular && attempt?.step.kind === "read") this.#report(this.#repeats.check(attempt));
    this.#mayElect();
    return exit;
  }

  #mayElect(): void {
    if (!this.#random.chance(this.#electionRate)) return;
    const fromSnapshot = this.#random.chance(0.1);
    this.#note(() => `a new leader${fromSnapshot ? " starts from a snapshot" : ""}`);
    this.cluster.changeLeader(fromSnapshot);
  }

  #onMessage(subject: Subject): void {
    this.#messages.push(subject);
    this.#note(() => {
      if (subject.kind !== "alert") return `MESSAGE ${subject.job?.name} ${subject.job?.state}`;
      const { schedule, kind, state, detail } = subject.alert;
      return `MESSAGE ${schedule} ${kind} ${state}: ${detail}`;
    });
  }

  *#falseColours(): Generator<Violation> {
    for (const at of this.#scenario.times) {
      const work = this.log.workOf(at);
      for (const name of plainSchedules(this.#scenario, { at, work })) {
        const run = this.cluster.runAt(name, at);
        const what = `${name} has a colour for ${work ?? "skipped"} work`;
        if (run && hasColour(run)) yield { promise: "quiet", what, detail: timeText(at) };
      }
    }
  }

  #report(violations: Iterable<Violation>): void {
    for (const violation of violations) {
      this.violations.push(violation);
      this.#note(() => `VIOLATION ${violation.promise}: ${violation.what} ${violation.detail}`);
    }
  }

  #note(text: () => string): void {
    this.trace.push({ now: this.cluster.nl.now, text });
  }
}
