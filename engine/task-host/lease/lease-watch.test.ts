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
