import { expect, test } from "bun:test";
import type { Client } from "../../engine/client/client.ts";
import { ok } from "../../engine/lib/result.ts";
import { stoppedLineReports } from "./stopped-lines.ts";

test("lines that cannot run are reported only once they have raised an alert", async () => {
  const stopped = ["a", "b", "foreign"].map((name) => ({ name, reason: `no node for ${name}` }));
  const schedules = [
    { definition: { name: "a" }, alerts: [{ kind: "missed" }] },
    { definition: { name: "b" }, alerts: [] },
    { definition: { name: "c" }, alerts: [{ kind: "missed" }] },
    { definition: { name: "foreign" }, alerts: [{ kind: "missed" }] },
  ];
  const client = {
    getLosses: async () => ok({ stopped }),
    listSchedules: async () => ok({ schedules }),
  } as unknown as Client;

  const reports = await stoppedLineReports(client, ["a", "b", "c"]);

  expect(reports).toEqual([expect.stringContaining("no node for a;")]);
});
