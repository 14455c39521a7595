import { until } from "../cluster/harness/until.ts";
import { sum } from "../faults/measure-usage.ts";
import { DAY_MILLIS } from "./calendar.ts";
import { type Alert, isFiring } from "./inbox.ts";
import { type KnownFile, readHash } from "./jobs.ts";
import type { Timetable } from "./timetable.ts";
import { check, type Year } from "./year.ts";
import { MIB } from "./year-disk.ts";

export type Keep = { readonly days: number } | { readonly runs: number };

type Run = KnownFile & { readonly jobId: string; readonly date: string; readonly at: number };

/** The share of the limit within which kept data is never deleted. */
const PROTECTED_SHARE = 0.75;
/** The ledger and the nodes measure at different moments. */
const TOLERANCE = 0.9;
/** The alert ends after a week without risk or deletion. Expired runs take a day to leave. */
const ALERT_DAYS_MAX = 9;

/**
 * The ledger of a schedule's `keep`. Each kept run has its hash. One may be deleted only while kept
 * data exceeds its share of a store, and its owner is then warned and notified.
 */
export class KeptRuns {
  readonly #year: Year;
  readonly #schedule: Timetable;
  readonly #keep: Keep;
  #runs: readonly Run[] = [];
  #expired: readonly (Run & { readonly since: number })[] = [];
  /** The last day on which kept data may have exceeded its share. */
  #tightOn = Number.NEGATIVE_INFINITY;
  #lostOn = Number.NEGATIVE_INFINITY;
  readonly #lostDates = new Set<string>();
  #reviewedAlerts = 0;
  #markedInAlert = -1;
  readonly #counts = { runs: 0, reads: 0, lost: 0 };

  constructor(year: Year, schedule: Timetable, keep: Keep) {
    this.#year = year;
    this.#schedule = schedule;
    this.#keep = keep;
  }

  get summary(): string {
    const { runs, reads, lost } = this.#counts;
    const alerts = this.#alerts().filter((alert) => !isFiring(alert)).length;
    return `${runs} runs, ${reads} intact reads, ${lost} deleted with a message, ${alerts} alerts ended`;
  }

  get lostCount(): number {
    return this.#counts.lost;
  }

  /** A new run's file must be there, whatever had to make way for it. */
  async add(run: Run): Promise<void> {
    const year = this.#year;
    this.#counts.runs += 1;
    this.#runs = [...this.#runs, run];
    year.noteNewData();
    this.#noteSize();
    const hash = await readHash(year, this.#schedule.owner, run.jobId);
    check(hash === run.hash, `the new file of ${run.date} cannot be read: ${hash}`);
  }

  /** Call every day. */
  async review(): Promise<void> {
    this.#noteSize();
    const expired = this.#runs.filter((run, at) => this.#hasExpired(run, at));
    this.#runs = this.#runs.filter((run) => !expired.includes(run));
    const lost = await this.#findLost();
    this.#runs = this.#runs.filter((run) => !lost.has(run));
    await this.#awaitDeletion(expired);
    if (lost.size > 0) await this.#checkLoss(lost);
    this.#noteSize();
    await this.#checkAlerts();
  }

  #noteSize(): void {
    const year = this.#year;
    const unexpired = [...this.#runs, ...this.#expired];
    year.keptBytes.set(this.#schedule.name, sum(unexpired.map(({ bytes }) => bytes)));
    const allBytes = sum([...year.keptBytes.values()]);
    if (allBytes > TOLERANCE * PROTECTED_SHARE * year.lowestLimit)
      this.#tightOn = year.today.number;
  }

  #hasExpired({ at }: Run, position: number): boolean {
    const keep = this.#keep;
    if ("runs" in keep) return position < this.#runs.length - keep.runs;
    return at + keep.days * DAY_MILLIS <= this.#year.clock.now();
  }

  /** With the reason for each. */
  async #findLost(): Promise<ReadonlyMap<Run, string>> {
    const lost = new Map<Run, string>();
    const read = async (run: Run): Promise<void> => {
      const hash = await readHash(this.#year, this.#schedule.owner, run.jobId);
      if (hash === run.hash) this.#counts.reads += 1;
      else lost.set(run, hash);
    };
    await Promise.all(this.#runs.map(read));
    return lost;
  }

  /** The jobs of a run are deleted within a day of its expiry. */
  async #awaitDeletion(expired: readonly Run[]): Promise<void> {
    const { cluster, today } = this.#year;
    const due = this.#expired.filter(({ since }) => since < today.number);
    const later = this.#expired.filter((run) => !due.includes(run));
    this.#expired = [...later, ...expired.map((run) => ({ ...run, since: today.number }))];
    for (const { jobId, date } of due) {
      await until(`the expired run of ${date} is deleted`, async () => {
        const found = await cluster.client("admin").getJob(jobId);
        return found.ok ? found.value.job?.spec === undefined : found.error.code === "expired";
      });
    }
  }

  async #checkLoss(lost: ReadonlyMap<Run, string>): Promise<void> {
    const { cluster, today, keptBytes, lowestLimit } = this.#year;
    const { name, owner } = this.#schedule;
    this.#lostOn = today.number;
    for (const [{ date }, why] of lost) {
      this.#lostDates.add(date);
      check(/deleted/.test(why), `the kept file of ${date} cannot be read: ${why}`);
      const [kept, limit] = [sum([...keptBytes.values()]), lowestLimit].map(mebibytes);
      const sizes = `kept runs used ${kept} of ${limit} MiB`;
      check(this.#tightOn >= today.number - 1, `the run of ${date} was deleted, ${sizes}: ${why}`);
    }
    const dates = [...lost.keys()].map(({ date }) => date);
    await until(`${owner} is warned, and notified that ${dates} was deleted`, () =>
      [/at risk/, /not met/].every((text) => this.#current().some((one) => text.test(one.detail))),
    );
    this.#counts.lost += lost.size;
    const alertStart = this.#alerts().length - this.#current().length;
    if (alertStart === this.#markedInAlert) return;
    this.#markedInAlert = alertStart;
    const rows = (await cluster.nl(owner, "schedule", "history", name, "--limit=50")).split("\n");
    for (const date of dates) {
      const row = rows.find((one) => one.startsWith(date));
      check(row?.includes("files deleted") === true, `the history does not mark ${date}: ${row}`);
    }
  }

  /** A squeezed disk lowers the limit to what the store holds, which can put kept runs at risk. */
  async #checkAlerts(): Promise<void> {
    const { today, squeezedOn } = this.#year;
    const riskOn = Math.max(this.#tightOn, this.#lostOn, squeezedOn);
    const fresh = this.#alerts().slice(this.#reviewedAlerts);
    this.#reviewedAlerts += fresh.length;
    for (const { detail } of fresh.filter(isFiring)) {
      check(riskOn >= today.number - 1, `a false alert: ${detail}`);
      for (const [date] of detail.matchAll(/\d{4}-\d\d-\d\d/g))
        check(await this.#wasDeleted(date), `the run of ${date} is not missing, but: ${detail}`);
    }
    if (riskOn + ALERT_DAYS_MAX !== today.number) return;
    await until("the alert ends after a week without risk", () => this.#current().length === 0);
  }

  /**
   * The deletion may be newer than today's reads. It may also have preceded today's expiry: a run is
   * still kept when the one that displaces it finishes at an earlier time of the day than it did.
   */
  async #wasDeleted(date: string): Promise<boolean> {
    if (this.#lostDates.has(date)) return true;
    const run = [...this.#runs, ...this.#expired].find((one) => one.date === date);
    if (run === undefined) return false;
    return (await readHash(this.#year, this.#schedule.owner, run.jobId)) !== run.hash;
  }

  #alerts(): readonly Alert[] {
    return this.#year.inbox.alertsOf(this.#schedule.owner, this.#schedule.name, "keep");
  }

  /** The messages of the alert that has not ended. */
  #current(): readonly Alert[] {
    const alerts = this.#alerts();
    return alerts.slice(alerts.findLastIndex((alert) => !isFiring(alert)) + 1);
  }
}

const mebibytes = (bytes: number): string => (bytes / MIB).toFixed(1);
