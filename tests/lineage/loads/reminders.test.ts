import { expect, test } from "bun:test";
import type { ScheduleAlert } from "../../../engine/model/notifications/notification-subject.ts";
import { removeSchedule, runSchedule } from "../../../engine/schedules/api/change-schedule.ts";
import { pauseSchedule } from "../../../engine/schedules/api/pause-schedule.ts";
import { SimRandom } from "../../sim/world/sim-random.ts";
import { runsTier } from "../../support/tier.ts";
import { ALICE } from "../api-cluster.ts";
import { HOUR, MINUTE } from "../weeks/definition.ts";
import { LoadCluster } from "./load-cluster.ts";

const HISTORIES = runsTier("ci") ? 25 : 6;
const ACTION_COUNT = 14;
/** The receiver reads its messages a little after they were sent. */
const SLACK_MILLIS = 5 * MINUTE;
const NAME = { name: "load" };

const documentWith = (remind?: string): object => ({
  cron: "0 */6 * * *",
  run: "true",
  notify: "command",
  alert: { failing: true, no_success_for: "9h", done_by: "07:00", ...(remind && { remind }) },
});

/** A schedule that sometimes fails for days, and a receiver that knows only its own messages. */
class Watched {
  readonly cluster: LoadCluster;
  readonly trace: string[] = [];
  remindHours: number | null = null;
  owner = "alice";
  isBroken = true;
  reminderCount = 0;
  readonly #inbox: ScheduleAlert[] = [];
  /** The alerts that have begun and not ended, by kind. */
  readonly #active = new Map<string, { readonly since: number; readonly heardAt: number }>();
  #remindedAt = 0;

  constructor(seed: number) {
    this.cluster = new LoadCluster({
      seed,
      startAt: Date.UTC(2027, 2, 1, 0, 10),
      settings: {},
      run: () => ({ exitCode: Number(this.isBroken) }),
      listItems: () => [],
      onMessage: (subject) => subject.kind === "alert" && this.#inbox.push(subject.alert),
    });
  }

  async apply(): Promise<void> {
    const remind = this.remindHours === null ? undefined : `${this.remindHours}h`;
    await this.cluster.apply("load", documentWith(remind), this.owner);
  }

  /** Reads the messages at each full hour. */
  pass(hours: number): void {
    const { nl } = this.cluster;
    for (let left = hours; left > 0; left--) {
      nl.wait(HOUR - (nl.now % HOUR));
      this.read();
    }
  }

  read(): void {
    this.cluster.settle();
    const { now } = this.cluster.nl;
    const interval = (this.remindHours ?? Number.POSITIVE_INFINITY) * HOUR;
    const reminded: string[] = [];
    const quietMillis =
      now -
      Math.max(this.#remindedAt, Math.min(...this.#active.values().map(({ since }) => since)));
    for (const { kind, state, since, detail } of this.#inbox.splice(0)) {
      this.trace.push(`  ${new Date(now).toISOString()} ${kind} ${state}: ${detail}`);
      const isRepeated = state === "firing" && this.#active.get(kind)?.since === since;
      this.#require(
        detail.startsWith("still") === isRepeated,
        "exactly the repeated alerts say still",
      );
      if (isRepeated) reminded.push(kind);
      if (state === "firing") this.#active.set(kind, { since, heardAt: now });
      else this.#active.delete(kind);
    }
    const isRecent = this.#active
      .values()
      .every(({ heardAt }) => now - heardAt < interval + SLACK_MILLIS);
    this.#require(isRecent, "no active alert is silent for longer than the interval");
    if (reminded.length === 0) return;
    this.#require(new Set(reminded).size === reminded.length, "a reminder comes once");
    this.#require(quietMillis > interval - SLACK_MILLIS, "no reminder is early");
    this.#remindedAt = now;
    this.reminderCount += 1;
  }

  #require(condition: boolean, rule: string): void {
    if (!condition) throw new Error(`${rule}\n${this.trace.join("\n")}`);
  }
}

const ACTIONS: Readonly<Record<string, (watched: Watched, random: SimRandom) => unknown>> = {
  outage: ({ cluster }, random) => cluster.nl.wait(random.pick([3, 30, 100]) * HOUR),
  changeLeader: ({ cluster }) => cluster.changeLeader(),
  restore: ({ cluster }) => cluster.backUp()(),
  breakOrRepair: (watched) => {
    const { context, newId } = watched.cluster;
    watched.isBroken = !watched.isBroken;
    return runSchedule(context, ALICE, { ...NAME, jobId: newId(), parameters: {} });
  },
  edit: (watched, random) => {
    watched.remindHours = random.pick([null, 1, 5, 24]);
    return watched.apply();
  },
  takeOver: (watched) => {
    watched.owner = watched.owner === "alice" ? "bob" : "alice";
    return watched.apply();
  },
  pause: async (watched) => {
    await pauseSchedule(watched.cluster.context, ALICE, { ...NAME, paused: true });
    watched.pass(7);
    await pauseSchedule(watched.cluster.context, ALICE, { ...NAME, paused: false });
  },
  prune: async (watched) => {
    await removeSchedule(watched.cluster.context, ALICE, NAME);
    watched.pass(7);
    await watched.apply();
  },
};

test("an active alert is repeated once in each interval, and no other is", async () => {
  let reminderCount = 0;

  for (let seed = 1; seed <= HISTORIES; seed++) {
    const [watched, random] = [new Watched(seed), new SimRandom(seed, "reminders")];
    watched.remindHours = random.pick([1, 5, 24]);
    await watched.apply();
    for (let count = 0; count < ACTION_COUNT; count++) {
      watched.pass(random.pick([1, 7, 26]));
      const [name, action] = random.pick(Object.entries(ACTIONS));
      watched.trace.push(`seed ${seed}: ${name}`);
      await action(watched, random);
      watched.read();
    }
    reminderCount += watched.reminderCount;
  }

  expect(reminderCount).toBeGreaterThan(HISTORIES);
});

test("a pause of the cluster sends no reminder", async () => {
  const watched = new Watched(1);
  watched.remindHours = 5;
  await watched.apply();
  watched.pass(7);

  watched.cluster.nl.apply({ kind: "pause-cluster", message: "" });
  watched.remindHours = null;
  watched.pass(12);

  expect(watched.cluster.status("load").alerts).not.toEqual([]);
  expect(watched.reminderCount).toBe(0);
});

test("remind must be at least an hour", async () => {
  const { cluster } = new Watched(1);

  await expect(cluster.apply("load", documentWith("59m"))).rejects.toThrow("from 1h to 400d");
});
