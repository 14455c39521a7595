import { expect, test } from "bun:test";
import { localDate } from "../../engine/lib/time/local-time.ts";
import type { JobId, NodeId, UnixMillis } from "../../engine/model/ids.ts";
import { temporaryError } from "../../engine/platform/notifier.ts";
import { reviewSchedule } from "../../engine/schedules/leader/due-alerts.ts";
import { NO_ALERT_RULES } from "../../engine/schedules/model/schedule.ts";
import { healthOf, SCHEDULE_HEALTH } from "../../engine/schedules/state/alerts/schedule-health.ts";
import { SCHEDULE } from "../../engine/schedules/state/schedule.ts";
import { firingIds } from "../../engine/schedules/state/start-run.ts";
import { NODE_HEALTH } from "../../engine/state/events/node-health.ts";
import { job, node, reportOf } from "../../engine/state/testing/test-cluster.ts";
import { putNightly, scheduledJob } from "../../engine/state/testing/test-schedule.ts";
import { SimRandom } from "../sim/world/sim-random.ts";
import { runsTier } from "../support/tier.ts";
import { checkInbox, type Expected, isSummary } from "./check-inbox.ts";
import { type Delivered, MailWorld } from "./mail-world.ts";

const MINUTE = 60_000;
const [TEAM, ANN, OPS] = [
  "mailto:team@example.com",
  "mailto:ann@example.com",
  "mailto:ops@example.com",
];
const DOWN = temporaryError("cannot connect to the mail server");

type Definition = {
  readonly name: string;
  readonly timezone?: string;
  readonly steps?: readonly string[];
  readonly notify?: readonly string[];
  readonly when?: "failure" | "any";
  readonly failingRuns?: number | undefined;
  readonly noSuccessForMillis?: number;
};

/** Runs schedules, and predicts what their receivers must learn. `TEAM` is the default receiver. */
class History {
  readonly world = new MailWorld();
  readonly expected: Expected[] = [];
  readonly #definitions = new Map<string, Definition>();
  readonly #failuresInRow = new Map<string, number>();
  #alerts = new Map<string, Omit<Expected, "at">>();
  #runs = 0;

  constructor(definitions: readonly Definition[]) {
    const target = { format: "", secret: "" };
    const receivers = [{ ...target, to: TEAM, output: 5 }];
    this.world.run({ kind: "set-default-receivers", receivers, mayUseAll: false });
    this.world.run({ kind: "set-node-receiver", ...target, to: OPS });
    for (const definition of definitions) this.#put(definition);
  }

  #put(definition: Definition): void {
    const { name, timezone = "UTC", steps = ["load"], when = "failure", failingRuns } = definition;
    const notify = (definition.notify ?? []).map((to) => ({ to, when, secret: "" }));
    const jobs = steps.map((step) => scheduledJob({ name: step, notify }));
    const { noSuccessForMillis = 0 } = definition;
    const alert = {
      ...NO_ALERT_RULES,
      noSuccessForMillis,
      alertFailing: failingRuns !== undefined,
    };
    this.world.run({ ...putNightly({ jobs, timezone, failingRuns }), name, alert });
    this.#definitions.set(name, definition);
  }

  /** One run, whose first step ends as `end` and whose other steps complete. */
  run(definition: Definition, end: "failed" | "cancelled" | "completed"): void {
    const { name, timezone = "UTC", steps = ["load"], when, failingRuns } = definition;
    this.world.advance(1);
    const at = this.world.now;
    const ids = this.#fire(name, steps.length);
    for (const [i, id] of ids.entries()) this.#end(id, i === 0 ? end : "completed");
    const inRow = end === "completed" ? 0 : (this.#failuresInRow.get(name) ?? 0) + 1;
    this.#failuresInRow.set(name, inRow);
    const isReported = when === "any" || (inRow > 0 && inRow === (failingRuns ?? inRow));
    const ended = { id: `${ids[0]}`, step: `${steps[0]}`, day: localDate(at, timezone) };
    for (const to of isReported ? receiversOf(definition) : []) {
      this.expected.push({ to, name, state: end, at, job: ended });
    }
  }

  #fire(name: string, jobs: number): readonly JobId[] {
    const { now: instant, cluster } = this.world;
    const flowId = job(++this.#runs);
    const jobIds = firingIds(flowId, jobs);
    const revision =
      cluster.state.records(SCHEDULE).get(name)?.revision ?? cluster.state.appliedIndex;
    const times = { instant, nextAt: (instant + 1) as UnixMillis, missedAt: null };
    const run = { name, revision, jobIds, flowId, mayChangeAny: false };
    this.world.run({ kind: "fire-schedule", cause: "due", ...times, ...run });
    return jobIds;
  }

  #end(jobId: JobId, end: string): void {
    const { world } = this;
    if (end === "cancelled") world.run({ kind: "cancel-job", jobId });
    else {
      const assignments = [{ jobId, number: 1, nodeId: node(1), cause: "first" } as const];
      world.run({ kind: "assign-attempts", assignments });
      const exit = { end: "exited", exitCode: end === "failed" ? 1 : 0 } as const;
      const reports = world.cluster.state.attemptsOf(jobId).map((one) => reportOf(one, exit));
      world.run({ kind: "report-attempts", reports });
    }
    this.review();
  }

  review(): void {
    const { cluster, now } = this.world;
    const view = cluster.state;
    const reviews = [...view.records(SCHEDULE).values()].flatMap((schedule) => {
      const health = healthOf(view, schedule.id, now);
      return reviewSchedule({ view, schedule, health, now }, now) ?? [];
    });
    if (reviews.length > 0)
      this.world.run({ kind: "set-alerts", reviews, seenIndex: view.appliedIndex });
    this.#observeAlerts();
  }

  setNodeAlerts(name: string, kinds: readonly string[]): void {
    const alerts = kinds.map((kind) => ({ kind, detail: "it has a problem" }));
    const nodes = [{ nodeId: name as NodeId, status: "ready", cause: "", alerts }];
    this.world.run({ kind: "record-events", term: 0, nodes });
    this.#observeAlerts();
  }

  /** Expects every alert of any kind that has appeared in the state, or has left it. */
  #observeAlerts(): void {
    const { cluster, now: at } = this.world;
    const { state } = cluster;
    const healths = [
      ...state.records(SCHEDULE_HEALTH).values(),
      ...state.records(NODE_HEALTH).values(),
    ];
    const active = healths.flatMap(({ id: name, alerts }) => {
      const definition = this.#definitions.get(name);
      return (definition ? receiversOf(definition) : [OPS]).flatMap((to) =>
        alerts.map(
          ({ kind }) => [`${to} ${name} ${kind}`, { to, name, state: `(${kind})` }] as const,
        ),
      );
    });
    const [before, after] = [this.#alerts, new Map<string, Omit<Expected, "at">>(active)];
    for (const [word, these, others] of [
      ["alert", after, before],
      ["resolved", before, after],
    ] as const) {
      for (const [key, one] of these) {
        if (!others.has(key)) this.expected.push({ ...one, at, state: `${word} ${one.state}` });
      }
    }
    this.#alerts = after;
  }

  /** Ends the outages, and checks what has arrived. */
  problems(): readonly string[] {
    this.world.reject = () => null;
    this.world.advance(60 * MINUTE);
    const left = this.world.pending > 0 ? ["notifications are still pending"] : [];
    const isSubstitute = (mail: Delivered, name: string): boolean =>
      mail.to === TEAM && this.#hadDeadReceiver(name, mail.at);
    return [...left, ...checkInbox(this.world.inbox, this.expected, isSubstitute)].slice(0, 3);
  }

  #hadDeadReceiver(name: string, before: number): boolean {
    const rejected = this.world.rejected.filter(({ at }) => at < before);
    return (this.#definitions.get(name)?.notify ?? []).some(
      (receiver) => rejected.filter(({ to }) => to === receiver).length >= 2,
    );
  }
}

const receiversOf = ({ notify = [] }: Definition): readonly string[] =>
  notify.length === 0 ? [TEAM] : notify.filter((to) => to !== "none");

const numbered = (count: number): readonly Definition[] =>
  Array.from({ length: count }, (_, i) => ({ name: `etl${i}` }));

function randomDefinition(random: SimRandom, { name }: Definition): Definition {
  const notify = random.pick([[], [], [], [TEAM, ANN], [ANN], ["none"]]);
  return {
    name,
    notify,
    when: notify.includes(ANN) && random.chance(0.4) ? "any" : "failure",
    timezone: random.pick(["UTC", "America/Los_Angeles"]),
    steps: random.pick([["load"], ["extract", "index"]]),
    failingRuns: random.chance(0.5) ? random.pick([1, 3]) : undefined,
    noSuccessForMillis: random.pick([0, 0, 20 * MINUTE]),
  };
}

function randomHistory(seed: number): History {
  const random = new SimRandom(seed, "mail");
  const definitions = numbered(random.pick([3, 12, 60])).map((one) =>
    randomDefinition(random, one),
  );
  const history = new History(definitions);
  const { world } = history;
  for (let round = 0; round < 12; round++) {
    const [outage, rejected] = [random.below(6), `${random.pick(definitions).name} `];
    world.reject = ({ to, text }) => {
      if (outage === 0 || (outage === 1 && to === ANN)) return DOWN;
      return outage === 2 && text.includes(rejected) ? { ...DOWN, isAboutContent: true } : null;
    };
    const [share, failureRate] = [random.pick([0.1, 1]), random.pick([0.1, 0.5, 0.95])];
    for (const definition of definitions.filter(() => random.chance(share))) {
      const failure = random.pick(["failed", "failed", "cancelled"] as const);
      history.run(definition, random.chance(failureRate) ? failure : "completed");
      world.advance(random.pick([0, 0, 500]));
    }
    const kinds = ["down", "clock", "a_new_kind"].filter(() => random.chance(0.4));
    history.setNodeAlerts(`host${random.below(2)}`, kinds);
    if (random.chance(0.1)) world.changeLeader();
    world.advance(random.pick([1_000, MINUTE, 15 * MINUTE, 100 * MINUTE]));
    history.review();
  }
  return history;
}

const SEEDS = Array.from({ length: runsTier("ci") ? 60 : 3 }, (_, i) => i + 1);

test.each(SEEDS)("seed %d: every failure and alert arrives under a true subject", (seed) => {
  const history = randomHistory(seed);

  expect(history.problems()).toEqual([]);
  expect(history.expected).not.toEqual([]);
});

test("300 schedules that fail together give 20 emails and a summary that names them all", () => {
  const definitions = numbered(300);
  const history = new History(definitions);

  for (const definition of definitions) history.run(definition, "failed");
  history.world.advance(20_000);

  const { inbox } = history.world;
  expect(inbox.map(isSummary)).toEqual([...Array(20).fill(false), true]);
  expect(new Set(inbox.at(-1)?.text.match(/etl\d+/g)).size).toBe(300);
  expect(history.problems()).toEqual([]);
});

test("the limit of a storm holds across leader changes, and ends after 10 minutes", () => {
  const definitions = numbered(60);
  const history = new History(definitions);
  const { world } = history;

  for (const definition of [...definitions, ...definitions]) {
    history.run(definition, "failed");
    world.advance(3_000);
    world.changeLeader();
  }

  expect(world.inbox.map(isSummary)).toEqual([...Array(20).fill(false), true]);
  expect(world.inbox.at(-1)?.text).toContain("separate emails: etl0, etl1,");
  expect(history.problems()).toEqual([]);
});

test("after an outage, the failures of a frequent schedule do not hide another one", () => {
  const [frequent, backup] = [{ name: "etl1" }, { name: "etl2" }];
  const history = new History([frequent, backup]);
  history.world.reject = () => DOWN;

  for (let i = 0; i < 300; i++) history.run(frequent, "failed");
  history.run(backup, "failed");

  expect(history.problems()).toEqual([]);
  expect(history.world.inbox.map(({ subject }) => subject)).toEqual([
    "test: etl1 1970-01-01: load failed (300 times)",
    "test: etl2 1970-01-01: load failed: exit code 1",
  ]);
});

test.each(["clock", "clocks_disagree"])("the end of the alert %s is about the clock", (kind) => {
  const history = new History([]);

  for (const kinds of [[kind], []]) {
    history.setNodeAlerts("host1", kinds);
    history.world.advance(MINUTE);
  }

  expect(history.world.inbox[1]?.subject).toMatch(/resolved \(\w+\): .*its clock/);
});

test("a rejected recipient or message delays no other email, and is retried for a day", () => {
  const definitions = [{ name: "etl1", notify: [ANN] }, { name: "etl2" }, { name: "etl3" }];
  const history = new History(definitions);
  const { world } = history;
  world.reject = ({ to, text }) => {
    if (to === ANN) return DOWN;
    return text.includes("etl2") ? { ...DOWN, isAboutContent: true } : null;
  };

  for (const definition of definitions) history.run(definition, "failed");
  world.advance(3_000);
  expect(world.inbox.map(({ subject }) => subject)).toEqual([expect.stringContaining("etl3")]);
  world.advance(23 * 60 * MINUTE);

  expect(world.pending).toBe(2);
  expect(world.inbox.at(-1)).toMatchObject({ to: TEAM, subject: expect.stringContaining("etl1") });
  expect(history.problems()).toEqual([]);
});
