import { describe, expect, test } from "bun:test";
import { keptBy } from "../../engine/schedules/state/retention/kept-by.ts";
import { SimRandom } from "../sim/world/sim-random.ts";
import { runsTier } from "../support/tier.ts";
import {
  type Backup,
  Backups,
  type Files,
  NONE,
  packBytes,
  REAL,
  SMALL,
  timeOf,
} from "./backups.ts";

const KIB = 1024;
const DAY_MILLIS = 86_400_000;
const SEED_COUNT = runsTier("release") ? 400 : runsTier("ci") ? 8 : 1;
const SEEDS = Array.from({ length: SEED_COUNT }, (_, at) => at + 1);
const DUMP = { full: [{ dump: REAL }] };

async function backups(keep: number | string | undefined, patterns = ["dump"]): Promise<Backups> {
  const created = new Backups();
  await created.apply({ keep, steps: { full: patterns } });
  return created;
}

test("the newest dumps of failed runs stay, and displace none of a success", async () => {
  const nl = await backups(2);

  for (const isSuccess of [true, true, false, false, false]) nl.run(DUMP, { isSuccess });
  for (let left = 3; left > 0; left--) nl.run({}, { isSuccess: false });

  expect(nl.stored()).toEqual([1, 2, 4, 5, 7, 8]);
});

describe.each([true, false])("with file reports: %p", (hasReports) => {
  test.each([
    [1, [2, 3, 8]],
    [2, [1, 2, 3, 7, 8]],
    ["1m", [2, 3, 6, 7, 8]],
  ])("keep: %p retains the last real dump and the last empty one", async (keep, hours) => {
    const nl = await backups(keep);
    nl.hasReports = hasReports;

    for (const dump of [REAL, REAL, SMALL]) nl.run({ full: [{ dump }] });
    for (let left = 5; left > 0; left--) nl.run({});

    expect(nl.stored()).toEqual(hours);
  });

  test("the dumps of a renamed step stay, and the edit names them", async () => {
    const nl = await backups(1);
    nl.hasReports = hasReports;
    nl.run(DUMP);

    const effects = await nl.apply({ steps: { weekly: ["dump"] } });
    for (let left = 3; left > 0; left--) nl.run({ weekly: [{ dump: REAL }] });

    expect(effects.filter(({ kind }) => kind === "kept").map(({ message }) => message)).toEqual([
      "the run of load for 2030-01-07T01:00:00Z will stay until you use nl rm, because no later run replaces the files of full (dump)",
    ]);
    expect(nl.stored()).toEqual([1, 4]);
  });

  test("a dump that has not reached the store displaces none", async () => {
    const nl = await backups(1);
    nl.hasReports = hasReports;

    nl.run(DUMP);
    for (let left = 3; left > 0; left--) nl.run(DUMP, { isSealed: false });

    expect(nl.stored()).toEqual([1, 4]);
    nl.seal();
    nl.settle();
    expect(nl.stored()).toEqual([4]);
  });
});

test("an upgrade keeps a run with two files that later runs have only one by one", async () => {
  const stored = [];
  for (const hasReports of [false, true]) {
    const nl = await backups(1, ["data", "schema"]);
    nl.hasReports = hasReports;
    nl.run({ full: [{ data: REAL, schema: REAL }] });
    nl.hasReports = true;

    for (const sizes of [{ data: REAL }, { schema: REAL }]) nl.run({ full: [sizes] });
    stored.push(nl.stored());
  }

  expect(stored).toEqual([
    [1, 2, 3],
    [2, 3],
  ]);
});

test("a large log does not hide an empty dump", async () => {
  const nl = await backups(1, ["dump", "log"]);

  for (const dump of [REAL, SMALL, SMALL, SMALL]) nl.run({ full: [{ dump, log: REAL }] });

  expect(nl.stored()).toEqual([1, 4]);
});

test("without keep, the newest dump outlasts the cluster's period, and the filters of nl rm", async () => {
  const nl = await backups(undefined);
  for (const files of [DUMP, DUMP, {}, {}, {}, {}]) nl.run(files);
  const { nl: cluster } = nl.cluster;

  await nl.cluster.apply("load", { cron: "0 2 29 2 *", run: "true" });
  cluster.wait(8 * DAY_MILLIS);
  nl.settle();

  expect(nl.stored()).toEqual([2, 4, 5, 6]);
  const spared = [...cluster.state.jobs.values()].filter((job) => keptBy(cluster.state, job));
  expect(new Set(spared.map(({ scheduled }) => Number(scheduled?.at)))).toEqual(
    new Set([2, 6].map(timeOf)),
  );
});

test("notes that name only some of the missing patterns displace none of the others", async () => {
  const patterns = ["a", "b", "c", "d", "e", "f"];
  const nl = await backups("1m", patterns);
  nl.hasReports = false;

  nl.run({ full: [{ d: REAL, f: REAL }] });
  for (let left = 4; left > 0; left--) nl.run({ full: [{ d: REAL }] });

  expect(nl.stored()).toContain(1);
});

test.each(SEEDS)("a random history loses no newest file, with seed %d", async (seed) => {
  const random = new SimRandom(seed, "series");
  const keep = random.pick([1, 2, "1m"]);
  const { nl, steps, files } = await randomBackups(random, keep);
  const count = typeof keep === "number" ? keep : 1;
  nl.hasReports = random.chance(0.5);

  for (let left = 14; left > 0; left--) {
    nl.hasReports ||= random.chance(0.1);
    if (random.chance(0.1)) nl.cluster.changeLeader();
    if (random.chance(0.05)) steps[`second-${left}`] = takeSecond(steps);
    await nl.apply({ steps });
    nl.run(files(), { isSuccess: random.chance(0.8) });

    const asSuccesses = nl.runs.map((run) => ({ ...run, isSuccess: true }));
    expect(nl.stored()).toContainValues(newestFiles(nl.runs, count));
    expect(nl.stored()).toContainValues(newestFiles(asSuccesses, count));
  }
});

test.each(SEEDS)("complete runs displace all others, with seed %d", async (seed) => {
  const random = new SimRandom(seed, "space");
  const keep = random.pick([1, 2]);
  const { nl, files } = await randomBackups(random, keep);
  nl.hasReports = false;
  for (let left = 6; left > 0; left--) nl.run(files());
  nl.hasReports = true;
  for (let left = 3; left > 0; left--) nl.run(files());

  for (let left = keep; left > 0; left--) nl.run(files(() => REAL));

  expect(nl.stored()).toEqual(nl.runs.slice(-keep).map(({ hour }) => hour));
});

test.each(SEEDS)("a change of keep deletes what it has previewed, with seed %d", async (seed) => {
  const random = new SimRandom(seed, "preview");
  const { nl, steps, files } = await randomBackups(random, random.pick([3, 20, "1d", 0]));
  nl.hasReports = random.chance(0.5);
  for (let left = 8; left > 0; left--) nl.run(files(), { isSuccess: random.chance(0.7) });
  const before = nl.stored();

  if (random.chance(0.3)) steps["renamed"] = takeSecond(steps);
  const effects = await nl.apply({ keep: random.pick([1, 2, 3, "90m"]), steps });
  nl.settle();

  const deleted = before.filter((hour) => !nl.stored().includes(hour));
  expect(effects.flatMap(({ kind, instants }) => (kind === "expiring" ? instants : []))).toEqual(
    deleted.map(timeOf),
  );
});

test.each(SEEDS)("an upgrade deletes nothing that 1.4.0 keeps, with seed %d", async (seed) => {
  const random = new SimRandom(seed, "upgrade");
  const keep = random.pick([1, 1, 2]);
  const { nl, files } = await randomBackups(random, keep);

  for (let hour = 1; hour <= 12; hour++) {
    nl.hasReports = hour > 8;
    const present = nl.stored();
    nl.run(files(), { isSuccess: random.chance(0.9) });

    const runs = nl.runs.filter((run) => run.hour === hour || present.includes(run.hour));
    const kept = keptByLevel11(runs, keep).filter(({ hasReport }) => !hasReport);
    expect(nl.stored()).toContainValues(kept.map((run) => run.hour));
  }
});

async function randomBackups(random: SimRandom, keep: number | string | undefined) {
  const nl = new Backups();
  const steps: Record<string, readonly string[]> = { first: ["a", "b", "c"], second: ["a"] };
  const elements = random.pick([1, 1, 3]);
  await nl.apply({ keep, steps, elements });
  const files = (size?: () => number): Files => {
    const pick = size ?? (() => random.pick([REAL, SMALL, NONE, NONE]));
    const task = (patterns: readonly string[]) =>
      Object.fromEntries(patterns.map((pattern) => [pattern, pick()]));
    return Object.fromEntries(
      Object.entries(steps)
        .filter(() => size !== undefined || random.chance(0.7))
        .map(([name, patterns]) => [name, Array.from({ length: elements }, () => task(patterns))]),
    );
  };
  return { nl, steps, files };
}

/** Removes the second step, whatever its name is by now, and returns its patterns. */
function takeSecond(steps: Record<string, readonly string[]>): readonly string[] {
  Reflect.deleteProperty(steps, Object.keys(steps)[1] ?? "");
  return ["a"];
}

/** The hours of the last successes with a file of each step and pattern, and with a real one. */
function newestFiles(runs: readonly Backup[], count: number): number[] {
  const members = runs.flatMap(({ hour, files, isSuccess, hasReport }) =>
    Object.entries(isSuccess ? files : {}).flatMap(([step, tasks]) =>
      tasks.flatMap(Object.entries).flatMap(([pattern, bytes]) => {
        const isReal = bytes >= KIB;
        const names = [bytes > 0 && pattern, isReal && "any", isReal && hasReport && `${pattern}+`];
        return names.flatMap((name) => (name ? { hour, series: `${step} ${name}` } : []));
      }),
    ),
  );
  return [...Map.groupBy(members, ({ series }) => series).values()].flatMap((own) =>
    [...new Set(own.map(({ hour }) => hour))].slice(-count),
  );
}

/** As the manual of 1.4.0 has it: a success is displaced only by those that are at least as complete. */
function keptByLevel11(runs: readonly Backup[], keep: number): Backup[] {
  return ["first", "second"].flatMap((step) => {
    const newer: (readonly number[])[] = [];
    return runs.toReversed().filter(({ files, isSuccess }) => {
      const tasks = files[step];
      if (tasks === undefined || !isSuccess) return false;
      const has = [
        tasks.filter((sizes) => packBytes(sizes) >= KIB).length,
        ...["a", "b", "c"].map((pattern) => tasks.filter((sizes) => sizes[pattern]).length),
      ];
      const isReplacedIn = (...keys: number[]): boolean =>
        newer.filter((one) => keys.every((key) => (one[key] ?? 0) >= (has[key] ?? 0))).length >=
        keep;
      const isDisplaced =
        newer.length < 3 * keep
          ? isReplacedIn(0, 1, 2, 3)
          : [1, 2, 3].every((key) => isReplacedIn(0, key));
      if (!isDisplaced) newer.push(has);
      return !isDisplaced;
    });
  });
}
