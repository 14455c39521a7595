import { expect, test } from "bun:test";
import { LeaseWatch } from "./lease-watch.ts";

const lease = (sentAtBootMillis: number) => ({
  sentAtBootMillis,
  termAfterMillis: 1500,
  killAfterMillis: 2500,
  servers: [],
});

test("is invalid before the first response", () => {
  expect(new LeaseWatch().stateAt(0)).toEqual({ kind: "kill" });
});

test.each([
  [1000, "holds"],
  [2499, "holds"],
  [2500, "term"],
  [3499, "term"],
  [3500, "kill"],
])("sent at 1000: at %d the state is %s", (now, kind) => {
  const watch = new LeaseWatch();

  watch.renew(lease(1000));

  expect<string>(watch.stateAt(now).kind).toBe(kind);
});

test.each([
  [5999, "holds"],
  [6000, "term"],
  [7000, "kill"],
])("sent at 1000, with a lost_after of 5000: at %d the state is %s", (now, kind) => {
  const watch = new LeaseWatch();

  watch.renew(lease(1000));

  expect<string>(watch.stateAt(now, 5000).kind).toBe(kind);
});

test("an older response that arrives late changes nothing", () => {
  const watch = new LeaseWatch();
  watch.renew(lease(5000));

  watch.renew(lease(1000));

  expect(watch.holdsAt(6000)).toBe(true);
});

test("after a pause, tasks neither start nor survive unless the leader responds", () => {
  const watch = new LeaseWatch();
  watch.renew(lease(1000));

  watch.doubt(1200);

  expect(watch.holdsAt(1201)).toBe(false);
  expect([1699, 1700, 2700].map((now) => watch.stateAt(now).kind)).toEqual([
    "holds",
    "term",
    "kill",
  ]);
  watch.renew(lease(1150));
  expect(watch.holdsAt(1201)).toBe(false);
  watch.renew(lease(1250));
  expect(watch.holdsAt(1700)).toBe(true);
});

test.each([
  [10_999, "holds"],
  [11_000, "term"],
  [12_000, "kill"],
] as const)("with lost_after, a running task is at %i in the state %s", (bootMillis, kind) => {
  const watch = new LeaseWatch(lease(1000));

  expect(watch.stateAt(bootMillis, 10_000).kind).toBe(kind);
  expect(watch.mayRunAt(bootMillis, 10_000)).toBe(kind === "holds");
  expect(watch.holdsAt(bootMillis)).toBe(false);
});

const exempt = (sentAtBootMillis: number, isExempt: boolean, index: number) => ({
  ...lease(sentAtBootMillis),
  exemption: { isExempt, index },
});

test("an exempt host keeps its tasks through any pause, but accepts no new ones", () => {
  const watch = new LeaseWatch();
  watch.renew(exempt(1000, true, 5));

  watch.doubt(2000);

  expect([watch.stateAt(1e9).kind, watch.mayRunAt(1e9, 0)]).toEqual(["holds", true]);
  expect(watch.holdsAt(1e9)).toBe(false);
});

test("the end of an exemption counts whatever the order of the leases, until a later grant", () => {
  const watch = new LeaseWatch();
  watch.renew(exempt(2000, true, 5));

  watch.renew(exempt(1000, false, 7));
  watch.renew(exempt(3000, true, 6));
  const ended = watch.stateAt(1e9).kind;
  watch.renew(exempt(4000, true, 8));

  expect([ended, watch.stateAt(1e9).kind]).toEqual(["kill", "holds"]);
});

test("the next host does not inherit an exemption, and an earlier agent ends it", () => {
  const restarted = new LeaseWatch(exempt(1000, true, 5));
  const downgraded = new LeaseWatch();
  downgraded.renew(exempt(1000, true, 5));

  downgraded.renew(lease(2000));

  expect([restarted.isExempt, downgraded.isExempt]).toEqual([false, false]);
});
