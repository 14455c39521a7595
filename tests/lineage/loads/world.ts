import type { Subject } from "../../../engine/model/notifications/notification-subject.ts";
import type { RunEffect, ScheduleFiring } from "../../../proto/gen/nl/v1/schedules.ts";
import { SimRandom } from "../../sim/world/sim-random.ts";
import { MINUTE } from "../weeks/definition.ts";
import { timesBetween } from "./calendar.ts";
import { type Definition, documentsOf } from "./definition.ts";
import { type Exit, LoadCluster, type Task } from "./load-cluster.ts";
import { type LogLine, Programs, type Rates } from "./programs.ts";
import { LAST_POLLS, type Setup } from "./setup.ts";
import { isDaily, type Row, Source } from "./sources.ts";

type ScheduleView = ReturnType<LoadCluster["status"]>;

/** An entry of the history, with its tasks since the previous observation. */
export type SeenRun = ScheduleFiring & { readonly lines: readonly LogLine[] };

/** What a user sees when the cluster has become idle. */
export type Observation = {
  readonly load: ScheduleView;
  readonly report: ScheduleView;
  /** The tasks and the notifications since the previous observation. */
  readonly lines: readonly LogLine[];
  readonly messages: readonly Subject[];
  /** The runs of `load` to which those tasks belong. */
  readonly runs: readonly SeenRun[];
  readonly delivered: ReadonlySet<Row>;
};

/** Something that an operator has done on purpose, or knows of, and that nl need not report. */
export type Intervention =
  | { readonly kind: "interrupt" | "rewind" | "remove-schedule" | "restore" }
  | { readonly kind: "remove-job" | "cancel" | "reread"; readonly at: number };

/** Each method throws a `Violation`. */
export type Invariant = {
  readonly observe?: (observation: Observation) => void | Promise<void>;
  readonly onIntervention?: (intervention: Intervention) => void;
  /** After the calm runs. */
  readonly finish?: () => void | Promise<void>;
};

export const timeText = (at: number): string => new Date(at).toISOString().slice(5, 19);

export const rowsText = (rows: Iterable<Row>): string =>
  Array.from(
    rows,
    ({ feed, id }) => `${feed}@${typeof id === "number" ? timeText(id) : id}`,
  ).join();

export const isSuccess = (run: ScheduleFiring | undefined): boolean =>
  run?.state === "completed" && !run.empty && !run.hasOwnValues;

export const begunAlerts = (messages: readonly Subject[]) =>
  messages.flatMap((one) =>
    one.kind === "alert" && one.alert.state === "firing" ? one.alert : [],
  );

/** What the history prints next to the state of a run. */
export const remarkOf = ({ remarks, outOfDate }: ScheduleFiring): string =>
  remarks?.items.map(({ message }) => message).join("; ") || (outOfDate ?? "");

/** A cluster, the user's programs around it, and the passing of time. */
export class World {
  readonly setup: Setup;
  readonly cluster: LoadCluster;
  readonly programs: Programs;
  readonly log: LogLine[] = [];
  readonly trace: string[] = [];
  /** The times of `load` at which an array had no items. */
  readonly emptyArrays = new Set<number>();
  invariants: readonly Invariant[] = [];
  definition: Definition;
  rates: Rates;
  readonly #random: SimRandom;
  readonly #messages: Subject[] = [];
  #observedLines = 0;
  #nextAt = 0;

  constructor(setup: Setup, level: number) {
    this.setup = setup;
    this.definition = setup.definition;
    this.rates = setup.rates;
    this.#random = new SimRandom(setup.seed, "programs");
    this.programs = new Programs(new Source(setup.source), this.#random);
    this.cluster = new LoadCluster({
      ...setup,
      level,
      run: (task) => this.#run(task),
      listItems: ({ at }) => this.#listItems(at),
      onMessage: (subject) => this.#onMessage(subject),
    });
  }

  get now(): number {
    return this.cluster.nl.now;
  }

  /** Gives each action its own chance, so that omitting one changes the others little. */
  beginAction(index: number): void {
    this.#random.goTo(index);
  }

  note(text: string): void {
    this.trace.push(`${timeText(this.now)} ${text}`);
  }

  intervene(intervention: Intervention): void {
    for (const invariant of this.invariants) invariant.onIntervention?.(intervention);
  }

  async apply(change: Partial<Definition> = {}): Promise<readonly RunEffect[]> {
    this.definition = { ...this.definition, ...change };
    const effects: RunEffect[] = [];
    for (const [name, document] of Object.entries(documentsOf(this.definition)))
      effects.push(...(await this.cluster.apply(name, document, this.definition.owner)));
    this.noteEffects(effects);
    return effects;
  }

  noteEffects(effects: readonly RunEffect[]): void {
    for (const { kind, message } of effects)
      if (kind !== "outcome" && kind !== "shared") this.note(`  ${kind}: ${message}`);
  }

  /** Stops at each time of a schedule, and before and at each deadline. */
  async pass(millis: number): Promise<void> {
    const end = this.now + millis;
    const { doneBy } = this.definition;
    const deadlines = { minutes: doneBy === null ? [] : [doneBy - 10, doneBy], isWeekdays: false };
    while (this.now < end) {
      const next = Math.min(end, this.#nextAt, ...timesBetween(deadlines, this.now, end));
      this.grow();
      this.cluster.nl.wait(Math.max(0, next - this.now));
      await this.settle();
    }
  }

  /** Never between the attempts of a job: no scheduler could know that a retry had other rows. */
  grow(): void {
    const { source, graph } = this.setup;
    if (source === "table" || isDaily(source)) return;
    for (const feed of graph.feeds)
      if (this.#random.chance(this.rates.growth)) this.programs.source.add(feed, this.now);
  }

  /** Lets the cluster work, and checks the invariants. */
  async settle(rates = this.rates): Promise<void> {
    const { cluster, now } = this;
    const isLastPoll =
      this.setup.source === "feed" && timesBetween(LAST_POLLS, now - 5 * MINUTE, now + 5 * MINUTE);
    this.programs.rates = isLastPoll && isLastPoll.length > 0 ? { ...rates, fault: 0 } : rates;
    cluster.settle();
    const observation = this.#observe();
    const times = [observation.load.nextAt, observation.report.nextAt];
    this.#nextAt = Math.min(...times.filter((at) => at > this.now));
    for (const invariant of this.invariants) await invariant.observe?.(observation);
  }

  #observe(): Observation {
    const { cluster } = this;
    const [load, report] = [cluster.status("load"), cluster.status("report")];
    const lines = this.log.slice(this.#observedLines);
    this.#observedLines = this.log.length;
    const runs: SeenRun[] = [];
    const ofLoad = lines.filter(({ task }) => task.schedule === "load");
    for (const [at, own] of Map.groupBy(ofLoad, ({ task }) => task.at)) {
      const run = cluster.runAt("load", at);
      if (run === undefined) continue;
      runs.push({ ...run, lines: own });
      const state = run.empty ? "empty" : run.state;
      const cursor = load.carried ? `; cursor ${timeText(Number(load.carried.value))}` : "";
      this.note(`  history: ${timeText(at)} (${run.cause}) ${state} "${remarkOf(run)}"${cursor}`);
    }
    const delivered = this.programs.sinks.delivered();
    return { load, report, lines, runs, delivered, messages: this.#messages.splice(0) };
  }

  #run(task: Task): Exit {
    const line = this.programs.run(task, this.now);
    const { exit, batches, kind } = line;
    this.log.push(line);
    const cursor = task.env["NL_PREVIOUS_RESULT"];
    const from = cursor === undefined ? "" : ` from ${timeText(Number(cursor))}`;
    const read = kind === "read" ? `${from} [${rowsText(batches.flatMap((one) => one.rows))}]` : "";
    const end = exit === "lost" ? exit : `exit ${exit.exitCode}`;
    this.note(`    ${task.name} of ${timeText(task.at)}${read}: ${end}`);
    return exit;
  }

  #listItems(at: number): readonly string[] {
    const items = this.programs.listItems();
    if (items.length > 0) return items;
    this.note("    an array is empty");
    this.emptyArrays.add(at);
    return items;
  }

  #onMessage(subject: Subject): void {
    this.#messages.push(subject);
    if (subject.kind !== "alert") return;
    const { schedule, kind, state, detail } = subject.alert;
    this.note(`  alert: ${schedule} ${kind} ${state}: ${detail}`);
  }
}
