import { expect } from "bun:test";
import { propose } from "../../engine/api/pipeline/propose.ts";
import { assert } from "../../engine/lib/assert.ts";
import { FEATURE_LEVEL } from "../../engine/model/feature-level.ts";
import type { UnixMillis } from "../../engine/model/ids.ts";
import { bunRandom } from "../../engine/node/bun-platform.ts";
import { SCHEDULE, type ScheduleSpec } from "../../engine/schedules/state/schedule.ts";
import type { Job } from "../../engine/state/cluster-state.ts";
import type { CommandBody } from "../../engine/state/command.ts";
import { specOf } from "../../engine/state/jobs/spec-of.ts";
import { memoryBudget } from "../../engine/state/memory/memory-budget.ts";
import { node, nodeInfo, reportOf } from "../../engine/state/testing/test-cluster.ts";
import { putNightly } from "../../engine/state/testing/test-schedule.ts";
import { ALICE, ApiCluster } from "./api-cluster.ts";
import { Leader } from "./weeks/leader.ts";

export const MINUTE = 60_000;
const MIB = 1024 ** 2;

/** A job of this name never starts. */
export const WAITS = "waits";

/** One server of 512 MiB with the real API and duties. */
export class SmallCluster extends ApiCluster {
  readonly leader = new Leader(this, bunRandom());
  /** The jobs that `pass` leaves unfinished. */
  isSlow: (one: Job) => boolean = () => false;
  exitCode = 0;

  constructor(featureLevel = FEATURE_LEVEL, startsAt = 0) {
    super(featureLevel);
    this.wait(Math.max(0, startsAt - this.now));
    const small = nodeInfo(1, { memoryBytes: 512 * MIB, featureLevel });
    this.apply({ kind: "register-node", node: small });
    this.onFacts = (facts) => this.leader.onFacts(facts);
    this.pass(0);
  }

  get used(): number {
    return this.state.storedBytes / (memoryBudget(this.state)?.bytes ?? 0);
  }

  addSchedule(name: string, change: Partial<ScheduleSpec>): void {
    const nextAt = (this.now + MINUTE) as UnixMillis;
    this.apply({ ...putNightly({ startsAt: this.now, ...change }), name, nextAt });
  }

  /** Lets the duties act, and then completes the jobs that may start. */
  pass(millis: number): void {
    this.wait(millis);
    for (const _ of this.leader.turns());
    this.completeJobs();
  }

  completeJobs(): void {
    const assignments = [...this.state.ready(this.now)]
      .filter((one) => !this.isSlow(one) && specOf(one.spec).name !== WAITS)
      .filter((one) => this.leader.memory?.mayStart(one))
      .map(({ id }) => ({ jobId: id, number: 1, nodeId: node(1), cause: "first" }) as const);
    if (assignments.length === 0) return;
    this.apply({ kind: "assign-attempts", assignments });
    const { exitCode, now } = this;
    const end = { end: "exited", exitCode, startedAt: now, finishedAt: now } as const;
    const reports = this.state.liveAttempts(node(1)).map((attempt) => reportOf(attempt, end));
    this.apply({ kind: "report-attempts", reports });
  }

  /** The number of accepted jobs, or the error for the whole command. */
  async submit(body: CommandBody): Promise<number | string> {
    const applied = await propose(this.context, ALICE, body);
    if (applied.ok) return applied.value.outcomes.filter(({ kind }) => kind === "ok").length;
    assert(applied.error.kind === "rejected", "only the API rejects a command here");
    return applied.error.error.message;
  }
}

/** Ten schedules run every minute until the budget is reached, and beyond. The first has a `keep`. */
export function runTenSchedules(nl: SmallCluster, minutes: number, keepRuns: number): void {
  for (let i = 0; i < 10; i++) nl.addSchedule(`s${i}`, i === 0 ? { keepRuns } : {});
  let [mostUsed, runs] = [0, 0];

  for (let minute = 0; minute < minutes; minute++) {
    nl.pass(MINUTE);
    runs += Iterator.from(nl.state.newestFirst())
      .take(10)
      .filter((one) => one.submittedAt > nl.now - 1_000)
      .toArray().length;
    mostUsed = Math.max(mostUsed, nl.used);
  }

  const kept = [...nl.state.records(SCHEDULE).values()].map(
    (schedule) => nl.state.scheduledJobs(schedule).byTime.size,
  );
  expect(runs).toBe(10 * minutes);
  expect(mostUsed).toBeWithin(0.85, 1);
  expect(kept[0]).toBeGreaterThanOrEqual(keepRuns);
  expect(Math.min(...kept)).toBeGreaterThanOrEqual(3);
}
