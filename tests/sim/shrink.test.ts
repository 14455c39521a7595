import { describe, expect, test } from "bun:test";
import { runsTier } from "../support/tier.ts";
import { createWorld } from "./layers.ts";
import { type Limits, NO_LIMITS } from "./run.ts";
import { type Failure, findFailure, replayCommand, shrink } from "./shrink.ts";

/** A world in which a kill (2) and a freeze (4) together break something at 700 ms. */
function run(limits: Limits): Failure | null {
  const all = [
    { n: 1, fault: "drain" },
    { n: 2, fault: "kill" },
    { n: 3, fault: "kill" },
    { n: 4, fault: "freeze" },
  ] as const;
  const strikes = all.filter(({ n, fault }) => {
    return !limits.without.includes(fault) && !limits.skip.includes(n);
  });
  const isBroken = strikes.some(({ n }) => n === 2) && strikes.some(({ n }) => n === 4);
  if (!isBroken || (limits.untilMillis ?? 9_000) < 700) return null;
  return { property: "order", problem: "broken", atMillis: 700, strikes };
}

describe("shrinking", () => {
  test("leaves the faults that a failure needs, and no more", () => {
    const whole = run({ without: [], skip: [], untilMillis: null });
    if (whole === null) throw new Error("the whole run fails");

    const { limits, failure } = shrink(whole, run);

    expect(failure.strikes.map(({ n }) => n)).toEqual([2, 4]);
    expect(limits).toEqual({ without: ["drain"], skip: [3], untilMillis: 700 });
    expect(replayCommand("core", 5, limits)).toBe(
      "bun run sim 5 --layer core --without drain --skip 3 --until 700",
    );
  });

  test("does not mistake a different failure for the original", () => {
    const whole = run({ without: [], skip: [], untilMillis: null });
    if (whole === null) throw new Error("the whole run fails");

    const { limits } = shrink(whole, (part) => ({ ...whole, ...run(part), property: "other" }));

    expect(limits).toEqual({ without: [], skip: [], untilMillis: null });
  });

  test("omitting one fault leaves the others unchanged", () => {
    const strikes = (layer: string, skip: readonly number[]) => {
      const world = createWorld(layer, 3, { limits: { ...NO_LIMITS, skip } });
      world.run();
      return world.observer.strikes;
    };
    for (const layer of runsTier("ci") ? ["core", "node"] : ["core"]) {
      const [first, ...others] = strikes(layer, []);

      expect(others.length).toBeGreaterThan(1);
      expect(strikes(layer, [first?.n ?? 0])).toEqual(others);
    }
  });

  test("a reduced run is still a valid run", () => {
    const limits = { without: ["kill", "power"], skip: [1, 2], untilMillis: 3_000 } as const;

    expect(findFailure("core", 3, limits)).toBeNull();
  });
});
