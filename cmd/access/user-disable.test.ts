import { expect, test } from "bun:test";
import type { Client } from "../../engine/client/client.ts";
import { ok } from "../../engine/lib/result.ts";
import { reportStoppedSchedules } from "./user-disable.ts";

const schedules = [
  { principal: "user/bob", definition: { name: "etl" } },
  { principal: "user/bobby", definition: { name: "tidy" } },
];
const client = { listSchedules: async () => ok({ schedules }) } as unknown as Client;

test.each([
  ["bob", [expect.stringContaining("start no more runs: etl;")]],
  ["ann", []],
])("disabling %s names only the schedules of that user", async (name, expected) => {
  const warnings: unknown[] = [];

  await reportStoppedSchedules(client, name, { env: {}, err: (text) => void warnings.push(text) });

  expect(warnings).toEqual(expected);
});
