import { describe, expect, test } from "bun:test";
import { seeded } from "../../tests/support/seeded.ts";
import { runsTier } from "../../tests/support/tier.ts";
import { job } from "../state/testing/test-cluster.ts";
import { putNightly, scheduledJob } from "../state/testing/test-schedule.ts";
import { plan } from "./plan.ts";
import { PlannedCluster } from "./testing/planned-cluster.ts";
import { FOREVER, type History, ReservationModel, type Work } from "./testing/reservation-model.ts";
import { WhyWaiting } from "./why-waiting.ts";

type Between = (least: number, most: number) => number;
type Workload = Pick<History, "large"> & Partial<History> & { readonly first: readonly Work[] };

const SEEDS = runsTier("ci") ? 25 : 2;

const times = <T>(count: number, create: () => T): T[] => Array.from({ length: count }, create);
const array = (count: number) => ({ array: { count, items: [], only: [], maxParallel: 0 } });
const large = (size: number, change = {}): Work => ({ size, minutes: 1, change });
const SERVICE = { size: 30, minutes: FOREVER };
const BUSY = times(3, () => ({ size: 6, minutes: 3, every: 3 }));

/** `first` runs on each machine when the large job arrives. */
const WORKLOADS: Readonly<Record<string, (between: Between) => Workload>> = {
  "two large jobs": (between) => ({
    first: [{ size: 60, minutes: between(6, 12) }],
    large: large(60, { priority: between(0, 1) ? 50 : 90 }),
  }),
  "a job that needs a whole node": (between) => ({
    first: [{ size: 50, minutes: between(6, 12) }],
    large: large(100),
    schedules: BUSY,
  }),
  "a service and a stream of small jobs": (between) => ({
    first: [SERVICE, { size: 40, minutes: between(6, 12) }],
    large: large(60),
    later: times(80, () => ({ size: between(5, 15), minutes: between(2, 5) })),
  }),
  "long later jobs": (between) => ({
    first: [{ size: 60, minutes: between(6, 12) }],
    large: large(70),
    later: times(6, () => ({ size: between(10, 30), minutes: between(15, 20) })),
  }),
  "a service and a long later job": (between) => ({
    first: [SERVICE, { size: 40, minutes: between(6, 12) }],
    large: large(60),
    later: [{ size: 20, minutes: between(15, 20) }],
  }),
  "a long run": (between) => ({
    first: [{ size: 50, minutes: between(6, 12) }],
    large: large(100),
    schedules: [...BUSY, { size: 6, minutes: 15, every: between(4, 8) }],
  }),
  "runs with a low priority behind jobs of their size": (between) => ({
    first: [{ size: 50, minutes: between(6, 12) }],
    large: large(90),
    later: times(60, () => ({ size: 6, minutes: between(2, 5) })),
    schedules: [{ size: 6, minutes: 1, every: 2, change: { priority: 10 } }],
  }),
  "an array that is assigned ahead": (between) => ({
    first: [SERVICE, { size: 40, minutes: between(6, 12) }],
    large: large(60),
    later: [{ size: between(5, 10), minutes: 1, change: array(2_000) }],
  }),
  "an array that is ahead in the queue": (between) => ({
    first: [{ size: 50, minutes: between(6, 12) }],
    large: large(80),
    later: [{ size: between(5, 10), minutes: between(1, 3), change: array(2_000) }],
    isReordered: "turn",
    schedules: BUSY,
  }),
  "another user's backlog": (between) => ({
    first: [{ size: 50, minutes: between(6, 12) }],
    large: large(80),
    later: times(150, () => ({ size: 15, minutes: between(2, 5) })),
    isReordered: "share",
    // Runs are queued behind the backlog's first job, so they never wait for the large one.
    schedules: [{ size: 4, minutes: 2, every: 2 }],
  }),
  "GPUs and counted units": (between) => {
    const claim = (count: number) =>
      between(0, 1) ? { gpus: `${count}` } : { reserve: [`db=${count}`] };
    return {
      first: [{ size: 60, minutes: between(6, 12), change: between(0, 1) ? { gpus: "1" } : {} }],
      large: large(60, claim(2)),
      later: times(60, () => ({
        size: between(5, 15),
        minutes: between(2, 5),
        change: between(0, 1) ? claim(1) : {},
      })),
    };
  },
};

const MACHINES = [[1], [3], [1, 1], [2, 1], [1, 1, 1]];

function historyOf(workload: (between: Between) => Workload, seed: number): History {
  const draw = seeded(seed);
  const between: Between = (least, most) => least + draw(most - least + 1);
  const machines = MACHINES[seed % MACHINES.length] ?? [];
  return {
    machines,
    scarce: machines.some((count) => count > 1) || between(0, 1) ? "memory" : "cpu",
    earlier: machines.map(() => workload(between).first),
    later: [],
    isReordered: "",
    schedules: times(2, () => ({ size: 6, minutes: between(1, 3), every: between(2, 4) })),
    ...workload(between),
  };
}

const longest = (works: readonly Work[]): number =>
  Math.max(0, ...works.map(({ minutes }) => minutes).filter((minutes) => minutes < FOREVER));

describe("next to a waiting large job, runs start on time, and it starts too", () => {
  test.each(Object.entries(WORKLOADS))("%s", (_, workload) => {
    let runs = 0;
    for (let seed = 0; seed < SEEDS; seed++) {
      const history = historyOf(workload, seed);
      const { earlier, later, schedules, large } = history;
      // A job with claims first waits for its units, and only then reserves a node.
      const delays = large.change?.gpus || large.change?.reserve ? 2 : 1;
      const latest = longest(earlier.flat()) + delays * longest([...later, ...schedules]);
      const model = new ReservationModel(history);

      const isLate = model.runUntil(latest + 1) > latest;

      const violation = model.violations[0];
      expect({ seed, isLate, violation }).toEqual({ seed, isLate: false, violation: undefined });
      runs += model.runsMeanwhile;
    }
    expect(runs).toBeGreaterThan(SEEDS);
  });
});

/** Release 1.4.0 stopped the runs until the earlier jobs had ended, and then started the large one. */
describe("runs stop for no longer than the earlier jobs took", () => {
  const LONG = 90;
  const workloads: Readonly<Record<string, Partial<History> & Pick<History, "large">>> = {
    "behind a long run": {
      large: large(100),
      schedules: [
        { size: 6, minutes: 1, every: 1 },
        { size: 6, minutes: LONG, every: 3 },
      ],
    },
    "behind a long later job": {
      large: large(60),
      later: [{ size: 20, minutes: LONG }],
      schedules: [{ size: 6, minutes: 1, every: 1 }],
    },
  };
  test.each(Object.entries(workloads))("%s", (_, workload) => {
    for (let seed = 0; seed < SEEDS; seed++) {
      const minutes = 4 + seed;
      const first = [{ size: 40, minutes }, ...(workload.later ? [SERVICE] : [])];
      const model = new ReservationModel(historyOf(() => ({ first, ...workload }), 0));

      expect(model.runUntil(2 * LONG)).toBeLessThanOrEqual(minutes + LONG);
      expect(model.longestStall).toBeLessThanOrEqual(minutes);
      expect(model.violations).toEqual([]);
    }
  });
});

describe("on a node with 4 CPUs, of which an earlier job has 2", () => {
  const cpu = (cpuMillis: number, name = "test") => ({
    name,
    resources: { cpuMillis, memoryBytes: 1024 ** 2, pids: 16 },
  });

  function clusterWith(waitingMillis: number, runMillis: number): PlannedCluster {
    const cluster = new PlannedCluster([{ slots: 8 }]);
    cluster.run(putNightly({ jobs: [scheduledJob(cpu(runMillis))] }));
    cluster.start(101, cpu(2_000));
    cluster.wait(1);
    cluster.submit(102, cpu(waitingMillis, "large"));
    return cluster;
  }

  const reasonOf = (cluster: PlannedCluster, number: number) =>
    new WhyWaiting(cluster.input).inDetail(job(number))?.nodes[0]?.reason;

  test("nothing starts once only a later run is in the way, and the reason names the job", () => {
    const cluster = clusterWith(4_000, 500);
    cluster.submit(103, cpu(100));
    cluster.fire(1);
    expect(reasonOf(cluster, 1)).toBe("has capacity");
    expect(cluster.fill()).toEqual([job(1)]);
    cluster.run({ ...putNightly(), name: "other" });

    cluster.finish(101, 0);
    cluster.fire(2, { name: "other" });

    expect(cluster.fill()).toEqual([]);
    const reserved = `is reserved for large (${job(102)})`;
    expect([2, 103].map((number) => reasonOf(cluster, number))).toEqual([reserved, reserved]);
    expect(cluster.cycle(1)).toEqual([job(102)]);
  });

  test("the node opens again when the later run has lasted a minute, without another event", () => {
    const cluster = clusterWith(4_000, 500);
    cluster.fire(1);
    cluster.fill();
    const opensAt = cluster.now + 60_000;
    cluster.run({ ...putNightly(), name: "other" });
    cluster.finish(101, 0);
    cluster.fire(2, { name: "other" });
    const { nextDueAt } = plan(cluster.input);
    expect(nextDueAt).toBeWithin(opensAt - 10, opensAt + 10);

    cluster.wait((nextDueAt ?? 0) - cluster.now);

    expect(cluster.fill()).toEqual([job(2)]);
  });

  test("small jobs do not keep passing a run that needs more than one of them frees", () => {
    const cluster = clusterWith(2_500, 1_500);
    cluster.batch("alice", [200, 230], cpu(500));
    cluster.fill();
    cluster.wait(1);

    cluster.fire(1);

    expect(cluster.cycle(6)).toContain(job(1));
  });

  test("a plan reads few of the jobs that fit, but not next to the waiting one", () => {
    const cluster = clusterWith(3_900, 500);
    for (let number = 200; number < 1_200; number++) cluster.submit(number, cpu(number));
    cluster.fire(1);
    let read = 0;

    const { assignments } = plan({ ...cluster.input, hasInputs: () => ++read > 0 });

    expect(assignments.map(({ jobId }) => jobId)).toEqual([job(1)]);
    expect(read).toBeLessThan(5);
  });
});
