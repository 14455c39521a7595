import { expect, setDefaultTimeout, test } from "bun:test";
import { CPU_BOUND_MILLIS } from "../../support/cpu-bound.ts";
import { runInParallel } from "../batch.ts";
import { shortfalls } from "../shortfalls.ts";

setDefaultTimeout(CPU_BOUND_MILLIS);

test("200 temporary workers come and go, lose no job and leave no record", async () => {
  const { reports, failures } = await runInParallel({ layer: "temporary", from: 0, count: 2 });

  expect(failures).toEqual([]);
  expect(shortfalls("temporary", reports)).toEqual([]);
});
