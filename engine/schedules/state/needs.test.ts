import { describe, expect, test } from "bun:test";
import { LIMITS } from "../../model/limits.ts";
import type { Outcome } from "../../state/command.ts";
import { job } from "../../state/testing/test-cluster.ts";
import { firingsOf, minute, putNightly, TestSchedule } from "../../state/testing/test-schedule.ts";
import { undecidedInstant } from "../calendar/planned-time.ts";
import type { FireSchedule } from "./fire-schedule.ts";
import { type NeededTime, SCHEDULE, type Schedule, type ScheduleSpec } from "./schedule.ts";

const NO_TIMES = { when: { kind: "none" } } as const;

/** `report` needs `nightly`. Its run for minute N has the job 100 + N. */
class Chain extends TestSchedule {
  constructor() {
    super();
    this.put("report", { needs: ["nightly"], ...NO_TIMES });
  }

  put(name: string, change: Partial<ScheduleSpec>): Outcome {
    return this.run({ ...putNightly(change), name });
  }

  get dependent(): Schedule {
    return this.state.records(SCHEDULE).get("report") as Schedule;
  }

  /** Makes a minute of `report` due, and reviews it. */
  due(number: number, change: Partial<NeededTime> = {}): void {
    const needs = [{ schedule: "nightly", at: minute(number), isExcepted: false, ...change }];
    this.#fire(number, { cause: "due", needs });
    this.review(number);
  }

  review(number: number): Outcome {
    return this.#fire(number, { cause: "needs" });
  }

  outcome(number: number): string | undefined {
    return firingsOf(this.state, "report").find(({ instant }) => instant === minute(number))
      ?.outcome;
  }

  #fire(number: number, change: Pick<FireSchedule, "cause" | "needs">): Outcome {
    const ids = { flowId: job(100 + number), jobIds: [job(100 + number)] };
    const times = { instant: minute(number), nextAt: minute(number + 1), missedAt: null };
    const target = { name: "report", revision: this.dependent.revision, mayChangeAny: false };
    return this.run({ kind: "fire-schedule", ...target, ...times, ...ids, ...change });
  }
}

const rejected = (kind: string) => ({ kind: "refused", rejection: { kind } });

describe("a run with needs", () => {
  test("waits without a job until the needed run succeeds, and starts once", () => {
    const chain = new Chain();
    chain.due(1);
    chain.fire(1);
    expect(chain.review(1)).toMatchObject(rejected("firing-outdated"));
    expect(chain.state.jobs.size).toBe(1);

    chain.exit(1);
    chain.review(1);

    expect(chain.job(101).runCause).toBe("needs");
    expect(chain.review(1)).toMatchObject(rejected("firing-outdated"));
  });

  test("is reported as stuck after a failure, holds up no later run, and follows a rerun", () => {
    const chain = new Chain();
    chain.fire(1);
    chain.exit(1, 1);
    chain.due(1);
    expect(chain.dependent.blocked?.[0]?.reported).toMatch(/nightly of .*, which failed$/);
    chain.fire(2);
    chain.exit(2);
    chain.due(2);
    expect([chain.outcome(1), chain.outcome(2)]).toEqual(["waiting", "started"]);

    chain.rerun(job(1), 3);
    chain.exit(3);
    chain.exit(102);
    chain.review(1);

    expect(chain.outcome(1)).toBe("started");
  });

  test("is queued, not skipped, if it is released together with another", () => {
    const chain = new Chain();
    chain.fire(1);
    chain.due(1);
    chain.due(2, { at: minute(1) });
    chain.wait(180_000);
    chain.exit(1);

    chain.review(1);
    chain.review(2);

    expect(chain.dependent.waiting).toEqual([minute(2)]);
  });

  test("is skipped if the needed time was skipped or excepted, or if there is none", () => {
    const chain = new Chain();
    chain.due(0.5, { at: null });
    chain.fire(1);
    chain.fire(2);

    chain.due(2);
    chain.due(3, { isExcepted: true });

    expect([0.5, 2, 3].map((one) => chain.outcome(one))).toEqual(Array(3).fill("skipped"));
    expect(chain.dependent.blocked).toBeUndefined();
  });

  test("follows a later manual run of the needed schedule, also after its jobs are deleted", () => {
    const chain = new Chain();
    chain.fire(1);
    chain.exit(1, 1);
    chain.fire(2, "asked");
    chain.exit(2);
    chain.collect(1, 2);

    chain.due(3, { at: minute(1) });

    expect(chain.outcome(3)).toBe("started");
  });

  test("keeps waiting if the failed run was deleted, until too many others wait", () => {
    const chain = new Chain();
    chain.fire(1);
    chain.exit(1, 1);
    chain.collect(1);

    for (let i = 1; i <= LIMITS.blockedRuns + 1; i++) chain.due(i, { at: minute(1) });

    expect(chain.state.jobs.size).toBe(0);
    expect(chain.dependent.blocked).toHaveLength(LIMITS.blockedRuns);
    expect(chain.outcome(1)).toBe("skipped");
  });
});

describe("needs", () => {
  test("pass on new times through a chain of schedules without their own", () => {
    const chain = new Chain();
    chain.put("last", { needs: ["report"], ...NO_TIMES });

    chain.put("nightly", { when: { kind: "every", everyMillis: 300_000 } });

    const last = chain.state.records(SCHEDULE).get("last") as Schedule;
    expect(undecidedInstant(last)).toBe(minute(5));
  });

  test("cannot form a cycle, or name a schedule that is missing or another user's", () => {
    const chain = new Chain();
    const foreign = { ...putNightly({ needs: ["nightly"] }), name: "other" };

    expect(chain.put("nightly", { needs: ["report"] })).toMatchObject({
      rejection: { cycle: ["nightly", "report", "nightly"] },
    });
    expect(chain.put("other", { needs: ["typo"] })).toMatchObject(rejected("unknown-need"));
    expect(chain.change(foreign, { principal: "user/eve" }).outcomes).toMatchObject([
      rejected("foreign-need"),
    ]);
  });

  test("keep a needed schedule, and its times, from being removed", () => {
    const chain = new Chain();

    const removal = chain.run({ kind: "remove-schedule", name: "nightly", mayChangeAny: true });

    expect(removal).toMatchObject(rejected("schedule-needed"));
    expect(chain.put("nightly", NO_TIMES)).toMatchObject(rejected("no-times"));
  });
});
