import { value } from "../../engine/api/testing/live-cluster.ts";
import { until } from "../cluster/harness/until.ts";
import { type History, type Night, resumes } from "./history.ts";
import type { SharedNode } from "./shared-node.ts";
import { ScheduleUnderNl, type SeenNight } from "./under-nl.ts";
import { runUnderSh, type ShellNight } from "./under-sh.ts";
import { filesIn, PRIVATE_NAME } from "./work-directory.ts";

/** `rule` is the number of an assertion in README.md. */
export type Violation = { readonly rule: number; readonly text: string };
export type Verdict = { readonly history: History; readonly violations: readonly Violation[] };

type ComparedNight = Night & { readonly sh: ShellNight; readonly nl: SeenNight };

/** The error names a file. It has no counterpart under sh. */
const OVER_LIMIT: History = {
  writer: "redirection",
  names: "fixed",
  isAlone: true,
  declares: true,
  nights: [{ failure: "size" }, {}],
};

const LANES = 6;
const MESSAGE_MILLIS_MAX = 30_000;
/** The leader deletes a job two to four minutes after its end, at the earliest. */
const DELETION_MILLIS_MAX = 600_000;

let schedules = 0;

/** Runs the histories side by side. It waits for retention only if one of them has `keep`. */
export async function checkHistories(
  node: SharedNode,
  histories: readonly History[],
): Promise<readonly Verdict[]> {
  const cases = histories.map((history) => new Case(node, history));
  const waiting = cases.values();
  const lane = async (): Promise<void> => {
    for (const one of waiting) await one.play();
  };
  await Promise.all(Array.from({ length: LANES }, lane));
  // What nl sends or deletes for the other schedules, it does before it does so for this one.
  const last = new Case(node, OVER_LIMIT);
  await last.checkViewer(await last.schedule.run({ failure: "size" }));
  await until("a failure is reported", () => node.messagesOf(last.schedule.name).length > 0);
  for (const one of cases) one.checkMessages();
  if (histories.some(({ keep }) => keep !== undefined)) {
    await last.schedule.run({});
    await last.schedule.apply(1);
    const isDeleted = async () => (await last.schedule.runs()).at(-1)?.isExpired === true;
    await until("retention deletes a run", isDeleted, DELETION_MILLIS_MAX);
    for (const one of cases) await one.checkRetention();
  }
  return [...cases, last].map(({ history, violations }) => ({ history, violations }));
}

class Case {
  readonly history: History;
  readonly violations: Violation[] = [];
  readonly schedule: ScheduleUnderNl;
  readonly #node: SharedNode;
  readonly #nights: ComparedNight[] = [];
  /** The times that `nl apply` has named as expiring. */
  #previewed: readonly number[] = [];

  constructor(node: SharedNode, history: History) {
    this.#node = node;
    this.history = history;
    this.schedule = new ScheduleUnderNl(node, `history-${++schedules}`, history);
  }

  async play(): Promise<void> {
    const { history, schedule } = this;
    const shell = await runUnderSh(this.#node.lab.path(schedule.name, "sh"), history);
    for (const [at, sh] of shell.entries()) {
      const sentCount = this.#leftoverMessages().length;
      const plan = history.nights[at] ?? {};
      const night = { ...plan, sh, nl: await schedule.run(plan) };
      this.#nights.push(night);
      // The two directories differ from here on.
      if (!this.#checkOutcome(night)) return;
      if (sh.completes) this.#checkFiles(night);
      if (sh.completes) await this.#checkReport(night, sentCount);
      await this.checkViewer(night.nl);
    }
    if (history.declares) this.#checkRows();
    if (history.keep === undefined) return;
    const effects = await schedule.apply(history.keep);
    this.#previewed = effects.flatMap(({ kind, instants }) =>
      kind === "expiring" ? instants : [],
    );
  }

  checkMessages(): void {
    const sent = this.#node.messagesOf(this.schedule.name);
    if (this.history.nights.every(({ failure }) => !failure)) {
      if (sent.length > 0) this.#add(4, `a message without a failure: ${sent[0]}`);
      return;
    }
    const reportable = this.#nights.filter(({ sh }) => this.#reportable(sh).length > 0);
    const needless = this.#leftoverMessages()[reportable.length];
    if (needless) this.#add(this.history.declares ? 2 : 3, `a needless alert: ${needless}`);
  }

  async checkRetention(): Promise<void> {
    if (this.history.keep === undefined || this.#nights.length < this.history.nights.length) return;
    const numbers = (times: readonly number[]): string =>
      this.#nights.flatMap(({ nl }, at) => (times.includes(nl.run.instant) ? at + 1 : [])).join();
    const deleted = (await this.schedule.runs()).flatMap((run) =>
      run.isExpired ? run.instant : [],
    );
    if (numbers(deleted) !== numbers(this.#previewed))
      this.#add(5, `deleted nights [${numbers(deleted)}], previewed [${numbers(this.#previewed)}]`);
    const newest = new Map<string, { readonly name: string; readonly jobId: string }>();
    for (const { nl, isTrial } of this.#nights) {
      for (const name of isTrial ? [] : nl.files.keys())
        newest.set(`${nl.step} ${name.endsWith("rare")}`, { name, jobId: nl.jobId });
    }
    for (const { name, jobId } of newest.values()) {
      const copy = this.#node.lab.path(this.schedule.name, `${jobId}-${name}`);
      await this.schedule.copy(jobId, copy);
      if (!filesIn(copy).has(name))
        this.#add(5, `${name} was the newest of its pattern, and is deleted`);
    }
  }

  #checkOutcome({ sh, nl }: ComparedNight): boolean {
    const isSame =
      nl.completesAtOnce === sh.completesAtOnce && (nl.run.state === "completed") === sh.completes;
    if (!isSame) this.#addToNight(sh, `the run ended otherwise than under sh: ${nl.run.state}`);
    return isSame;
  }

  #checkFiles({ sh, nl }: ComparedNight): void {
    const { declares } = this.history;
    const declared = resumes(this.history) ? [...sh.leftByRun, ...sh.leftByOthers] : [];
    const wanted = [...sh.written, ...(declares ? declared : sh.leftByRun)].sort().join(" ");
    const got = [...nl.files.keys()].sort().join(" ");
    if (got !== wanted) this.#addToNight(sh, `got [${got}] instead of [${wanted}]`);
    const incomplete = [...nl.files].find(([, lines]) => lines.at(-1) !== "end");
    if (declares && incomplete) this.#addToNight(sh, `${incomplete[0]} lacks its end mark`);
    if (nl.run.isCursorHeld) this.#addToNight(sh, "files hold the cursor");
  }

  /** Without `resumes`, the owner must learn of leftovers that the next step has got or missed. */
  async #checkReport({ sh, nl, failure }: ComparedNight, sentCount: number): Promise<void> {
    // Every trial of a schedule with `carry` has this note, whatever its files.
    const notes = (nl.run.remarks?.items ?? []).filter(({ kind }) => kind !== "shared-cursor");
    if (!hasLeftovers(sh)) {
      if (!failure && notes[0]) this.#add(4, `night ${this.#nights.length}: ${notes[0].message}`);
      return;
    }
    if (this.history.declares || this.history.isAlone) return;
    if (this.#reportable(sh).length > 0) await this.#checkAlert(sh, sentCount);
    else if (notes.length === 0) this.#addToNight(sh, `no note on ${sh.leftByOthers.join(" ")}`);
  }

  async #checkAlert(sh: ShellNight, sentCount: number): Promise<void> {
    const names = this.#reportable(sh);
    const next = () => this.#leftoverMessages()[sentCount] ?? null;
    const text = await until("an alert", next, MESSAGE_MILLIS_MAX).catch(() => "");
    const hasAdvice = text.includes("outputs instead of artifacts");
    // A receiver may be a public channel, so the owner reads the names from nl.
    const { schedule } = value(await this.#node.owner.getSchedule(this.schedule.name));
    const alerts = JSON.stringify(schedule?.alerts);
    if (!hasAdvice) this.#addToNight(sh, `no message recommends outputs: ${text}`);
    else if (!names.some((name) => alerts.includes(name)))
      this.#addToNight(sh, `no alert names ${names.join(" or ")}: ${alerts}`);
  }

  #reportable({ leftByRun, leftByFailures, isArchive }: ShellNight): readonly string[] {
    if (this.history.declares || this.history.isAlone) return [];
    return isArchive ? leftByRun : [...leftByRun, ...leftByFailures];
  }

  #leftoverMessages(): readonly string[] {
    return this.#node
      .messagesOf(this.schedule.name)
      .filter((text) => text.includes('"leftovers"') && !text.includes('"resolved"'));
  }

  #checkRows(): void {
    const loaded = this.#nights.flatMap(({ nl, isTrial }) =>
      isTrial ? [] : [...nl.files.values()],
    );
    const lost = this.schedule.directory.rows.filter((row) => !loaded.flat().includes(row));
    if (lost.length > 0) this.#add(2, `never arrived: ${lost.join(", ")}`);
  }

  async checkViewer(nl: SeenNight): Promise<void> {
    const { viewer } = this.#node;
    const { name } = this.schedule;
    const responses = {
      schedule: viewer.getSchedule(name),
      run: viewer.getRun(name, "last"),
      runs: viewer.listScheduleRuns({ name }),
      job: viewer.getJob(nl.jobId),
      "first job": viewer.getJob(nl.run.jobs[0]?.id ?? nl.jobId),
      status: viewer.getStatus(),
    };
    for (const [what, response] of Object.entries(responses)) {
      const text = JSON.stringify(value<unknown, unknown>(await response));
      const leaked = new RegExp(`[^"]*${PRIVATE_NAME}[^"]*`).exec(text);
      if (leaked) this.#add(6, `a viewer reads in the ${what}: ${leaked[0]}`);
    }
  }

  #addToNight(sh: ShellNight, text: string): void {
    const rule = hasLeftovers(sh) ? (this.history.declares ? 2 : 3) : 1;
    this.#add(rule, `night ${this.#nights.length}: ${text}`);
  }

  #add(rule: number, text: string): void {
    this.violations.push({ rule, text });
  }
}

const hasLeftovers = ({ leftByRun, leftByOthers }: ShellNight): boolean =>
  leftByRun.length + leftByOthers.length > 0;
