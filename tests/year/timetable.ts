import { writeFileSync } from "node:fs";
import { join } from "node:path";
import type { ScheduleFiring } from "../../engine/client/client.ts";
import { until } from "../cluster/harness/until.ts";
import { DAY_MILLIS, ZONE } from "./calendar.ts";
import { awaitJob } from "./jobs.ts";
import { check, type Year } from "./year.ts";
import { must, type User } from "./year-cluster.ts";

const RECORDS_READ = 10;
export const MISS_ALERTS = ["missed", "refused", "stuck"];

/**
 * The ledger of a schedule's times. Each starts one run, and no other time does. Only the outside
 * program may prevent that, and the owner then gets a message.
 */
export class Timetable {
  readonly name: string;
  readonly owner: User;
  readonly #year: Year;
  readonly #due = new Set<number>();

  constructor(year: Year, name: string, owner: User) {
    this.#year = year;
    this.name = name;
    this.owner = owner;
  }

  /** Applies the schedule. `fields` are those of a schedule file. */
  async apply(fields: Readonly<Record<string, unknown>>): Promise<void> {
    const file = join(this.#year.cluster.world, `${this.name}.yaml`);
    const schedules = { [this.name]: { timezone: ZONE, ...fields } };
    writeFileSync(file, JSON.stringify({ schedules }));
    await this.#year.cluster.nl(this.owner, "apply", "-f", file);
  }

  /** Call when `instant` is due. `onEnd` gets the id of the run's job, or null unless it completed. */
  async expectRun(
    instant: number,
    onEnd: (jobId: string | null, run: ScheduleFiring) => Promise<void> | void,
  ): Promise<void> {
    const year = this.#year;
    const what = `the run of ${this.name} for ${new Date(instant).toISOString()}`;
    const wasHeld = year.isDiskHeld;
    this.#due.add(instant);
    await until(`${what} is recorded`, () => this.#recordOf(instant));
    await year.onceDiskIsFree(async () => {
      // While the disks are full, a time waits, and then follows `catch_up`.
      const decided = await until(`${what} is decided`, async () => {
        const run = await this.#recordOf(instant);
        return wasHeld && run?.outcome === "waiting" ? null : run;
      });
      const { outcome, detail, jobs } = decided;
      if (outcome !== "started") {
        check(wasHeld, `${what} was ${outcome}: ${detail}`);
        await until(`${this.owner} is alerted to ${what}`, () => this.#hasMissAlert(instant));
        return onEnd(null, decided);
      }
      const job = await awaitJob(year, jobs[0]?.id ?? "");
      const run = (await this.#recordOf(instant)) ?? decided;
      if (run.state === "completed") return onEnd(job.id, run);
      const isReported = (): boolean => year.inbox.hasJob(this.owner, job.id);
      await until(`${this.owner} learns that ${what} has failed`, isReported);
      return onEnd(null, { ...run, detail: job.detail });
    });
  }

  async #history(): Promise<readonly ScheduleFiring[]> {
    const client = this.#year.cluster.client(this.owner);
    const found = must(
      await client.getScheduleHistory(this.name, { limit: RECORDS_READ, before: 0 }),
    );
    return found.schedule?.history ?? [];
  }

  #hasMissAlert(instant: number): boolean {
    const { inbox } = this.#year;
    const alerts = MISS_ALERTS.flatMap((kind) => inbox.alertsOf(this.owner, this.name, kind));
    return alerts.some(({ since }) => Date.parse(since) > instant - DAY_MILLIS);
  }

  async #recordOf(instant: number): Promise<ScheduleFiring | null> {
    const history = await this.#history();
    const extra = history.find((run) => run.cause === "due" && !this.#due.has(run.instant));
    if (extra !== undefined) {
      this.#due.add(extra.instant);
      this.#year.fail(`${this.name} ran for ${new Date(extra.instant).toISOString()}`);
    }
    return history.find((one) => one.instant === instant) ?? null;
  }
}
