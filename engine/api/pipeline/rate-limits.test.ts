import { expect, test } from "bun:test";
import type { NodeId, UnixMillis } from "../../model/ids.ts";
import type { Caller } from "./caller.ts";
import { CallRates } from "./rate-limits.ts";

let now = 0;
const clock = { now: () => now as UnixMillis, monotonicMillis: () => now };

const callerOf = (principal: Caller["principal"], forwarded = false): Caller => ({
  principal,
  forwarded,
  credential: null,
  deadlineMillis: 0,
  signal: null,
});
const user = (name: string): Caller => callerOf({ kind: "user", name, role: "viewer" });

function allowed(rates: CallRates, caller: Caller, calls: number): number {
  return Array.from({ length: calls }, () => rates.reject(caller)).filter((one) => one === null)
    .length;
}

test("a user who calls too often is briefly limited, without affecting others", () => {
  const rates = new CallRates(() => 10, clock);

  expect(allowed(rates, user("eve"), 50)).toBe(20);
  expect(rates.reject(user("eve"))).toMatchObject({ code: "overloaded", retryAfterMillis: 100 });
  expect(allowed(rates, user("bob"), 5)).toBe(5);
  expect(allowed(rates, callerOf({ kind: "node", nodeId: "n1" as NodeId }), 500)).toBe(500);
  expect(allowed(rates, { ...user("eve"), forwarded: true }, 500)).toBe(500);
  now += 1_000;
  expect(allowed(rates, user("eve"), 50)).toBe(10);
});

test("denied calls reach the rate limit much sooner, but the wait stays short", () => {
  const rates = new CallRates(() => 1_000, clock);

  for (let i = 0; i < 1_000; i++) rates.chargeRejection(user("eve"));
  const rejected = rates.reject(user("eve"));
  now += 2_100;

  expect(rejected?.retryAfterMillis).toBeLessThanOrEqual(2_101);
  expect(rates.reject(user("eve"))).toBeNull();
});

test("calls as a team count against the member", () => {
  const rates = new CallRates(() => 10, clock);

  expect(allowed(rates, { ...user("team:data"), person: "eve" }, 50)).toBe(20);
  expect(allowed(rates, user("eve"), 5)).toBe(0);
  expect(allowed(rates, { ...user("team:data"), person: "bob" }, 5)).toBe(5);
});
