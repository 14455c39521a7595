import { afterEach, expect, test } from "bun:test";
import { LiveCluster, value } from "../../api/testing/live-cluster.ts";
import type { GrpcClient } from "../../client/grpc-client.ts";
import { parseSchedule } from "../documents/schedule-document.ts";

let cluster: LiveCluster;
afterEach(() => cluster.stop());

const yearly = (fields: object) =>
  value(parseSchedule("yearly", { every: "365d", driver: "auto", run: "true", ...fields }));

const LATE = yearly({ alert: { no_success_for: "1s" } });

async function firstAlerts(client: GrpcClient) {
  for (;;) {
    const { alerts } = value(await client.getStatus());
    if (alerts.length > 0) return alerts;
    await Bun.sleep(20);
  }
}

test("the leader raises an alert, which the status and the schedule list both show", async () => {
  cluster = await LiveCluster.start(1);
  await cluster.leader();
  const client = await cluster.client();
  value(await client.putSchedule(LATE, false));

  const alerts = await firstAlerts(client);
  const [listed] = value(await client.listSchedules()).schedules;
  const same = value(await client.putSchedule(LATE, false));
  const changed = value(await client.putSchedule(yearly({}), false));

  expect(alerts).toMatchObject([{ schedule: "yearly", kind: "no_success_for" }]);
  expect(listed).toMatchObject({ alerts, definition: { noSuccessForMillis: 1_000 } });
  expect(same.change).toBe("same");
  expect(changed.fields).toEqual(["alert.no_success_for"]);
  while (value(await client.getStatus()).alerts.length > 0) await Bun.sleep(20);
});
