import { describe, expect, spyOn, test } from "bun:test";
import type { ClusterView } from "../../state/cluster-state.ts";
import type { Outcome } from "../../state/command.ts";
import { restoreState } from "../../state/snapshot/restore-state.ts";
import { decodeState } from "../../state/snapshot/state-loader.ts";
import { encodeState } from "../../state/snapshot/state-walk.ts";
import { START, TestCluster } from "../../state/testing/test-cluster.ts";
import { putNightly, scheduledJob } from "../../state/testing/test-schedule.ts";
import { SCHEDULE, type ScheduleSpec } from "./schedule.ts";

const HOURLY = { kind: "every", everyMillis: 3_600_000 } as const;

class Schedules extends TestCluster {
  constructor() {
    super({ nodes: 1 });
  }

  put(name: string, change: Partial<ScheduleSpec> = {}): Outcome {
    return this.run({ ...putNightly(change), name });
  }

  remove(name: string): Outcome {
    return this.run({ kind: "remove-schedule", name, mayChangeAny: false });
  }

  /** Schedule `at` of a chain: it needs the one before it, and takes its times. */
  putLink(at: number, { needs = [], ...change }: Partial<ScheduleSpec> = {}): Outcome {
    if (at === 0) return this.put("s0", change);
    return this.put(`s${at}`, {
      when: { kind: "none" },
      needs: [`s${at - 1}`, ...needs],
      ...change,
    });
  }

  /** How many schedules the commands read. A scan reads all of them. */
  readsOf(commands: () => readonly Outcome[]): number {
    const table = this.state.records(SCHEDULE);
    const gets = spyOn(table, "get");
    const scans = (["values", "keys", "entries"] as const).map((name) => spyOn(table, name));
    const size = table.size;
    expect(commands().filter(({ kind }) => kind === "refused")).toEqual([]);
    const scanCount = scans.reduce((sum, { mock }) => sum + mock.calls.length, 0);
    return gets.mock.calls.length + scanCount * Math.max(size, table.size);
  }
}

const upTo = (length: number): number[] => Array.from({ length }, (_, at) => at);

function chainOf(length: number): Schedules {
  const schedules = new Schedules();
  schedules.put("other");
  for (const at of upTo(length)) schedules.putLink(at);
  return schedules;
}

type Change = (schedules: Schedules, length: number) => readonly Outcome[];

const readsFor = (change: Change, length: number): number => {
  const schedules = chainOf(length);
  return schedules.readsOf(() => change(schedules, length));
};

describe("in a chain of needs that is ten times as long", () => {
  const jobs = [scheduledJob({ command: ["changed"] })];

  test.each<[string, Change]>([
    ["adding a schedule", (chain, length) => [chain.putLink(length)]],
    ["changing the jobs of the first", (chain) => [chain.putLink(0, { jobs })]],
    ["changing the jobs of a late one", (chain, length) => [chain.putLink(length - 2, { jobs })]],
    ["adding a need", (chain, length) => [chain.putLink(length - 2, { needs: ["other"] })]],
    ["removing the last", (chain, length) => [chain.remove(`s${length - 1}`)]],
  ])("%s reads as many schedules", (_, change) => {
    expect(readsFor(change, 200)).toBe(readsFor(change, 20));
  });

  test("changing the times of all reads ten times as many", () => {
    const change: Change = (chain) => [chain.putLink(0, { when: HOURLY })];

    expect(readsFor(change, 200)).toBeLessThan(11 * readsFor(change, 20));
  });
});

describe("the schedules that need another", () => {
  const needing = (view: ClusterView): readonly (readonly string[])[] =>
    ["a", "b"].map((name) =>
      view
        .index(SCHEDULE)
        .dependents(name)
        .map(({ id }) => id),
    );

  /** Its schedules gained their needs in another order than they were created in. */
  function edited(): Schedules {
    const schedules = new Schedules();
    for (const name of ["a", "b", "again", "early", "moved", "removed"]) schedules.put(name);
    for (const name of ["late", "removed", "moved", "early", "again"]) {
      schedules.put(name, { needs: ["a"] });
    }
    schedules.put("moved", { needs: ["b"] });
    schedules.remove("removed");
    schedules.remove("again");
    schedules.put("again", { needs: ["b", "a"] });
    return schedules;
  }

  test("are in the order of their creation, also after loading or restoring a snapshot", () => {
    const { state } = edited();

    const loaded = decodeState(encodeState(state));
    if (!loaded.ok) throw new Error(loaded.error);
    const bootstrap = { clusterId: "new", clusterName: "new", at: START, members: [] };
    const restored = restoreState(state, bootstrap);

    for (const view of [state, loaded.value, restored]) {
      expect(needing(view)).toEqual([
        ["early", "late", "again"],
        ["moved", "again"],
      ]);
    }
  });

  test("cannot become its needs, next to those that it has", () => {
    const chain = chainOf(4);

    const outcomes = ["s3", "s1"].map((name) => chain.putLink(1, { needs: ["other", name] }));

    expect(outcomes).toMatchObject([
      { rejection: { kind: "needs-cycle", cycle: ["s1", "s3", "s2", "s1"] } },
      { rejection: { kind: "needs-cycle", cycle: ["s1", "s1"] } },
    ]);
  });
});
