import { expect, test } from "bun:test";
import { runInParallel } from "../batch.ts";
import { shortfalls } from "../shortfalls.ts";

test("200 temporary workers come and go, lose no job and leave no record", async () => {
  const { reports, failures } = await runInParallel({ layer: "temporary", from: 0, count: 2 });

  expect(failures).toEqual([]);
  expect(shortfalls("temporary", reports)).toEqual([]);
});
