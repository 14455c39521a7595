import { expect, test } from "bun:test";
import { fixedRules, TEST_ZONE } from "../engine/calendar/testing/fixed-rules.ts";
import type { Client } from "../engine/client/client.ts";
import { err, ok } from "../engine/lib/result.ts";
import { offsetName } from "../engine/lib/time/local-time.ts";
import { zoneTable } from "../engine/lib/time/zone-table.ts";
import { nlError } from "../engine/model/error-code.ts";
import { orderModel } from "../engine/ui/view/testing/order-model.ts";
import { createPolls } from "./polls.ts";
import { TopStore } from "./store.ts";

test("an older server leaves usage unknown without an error", async () => {
  const { model } = orderModel();
  const store = new TopStore(() => {});
  Object.assign(store.model, model);
  store.setPolled({ usage: { nodes: new Map(), jobs: new Map() } });
  const rejected = async () => err(nlError("wrong_state", "runs an older nl", ""));
  const client: Partial<Client> = {
    getLiveUsage: rejected,
    getLosses: rejected,
    getAttention: rejected,
    getOverview: rejected,
    getTimeZones: rejected,
    listQueue: rejected,
    whoAmI: rejected,
  };
  const polls = createPolls(client as Client, store, () => "");

  for (const poll of [...polls, ...polls]) if (poll.isWanted()) await poll.read();
  store.stop();

  expect(store.model.polled.usage).toBeNull();
  expect(store.ui.message).toBeNull();
});

test("times follow the time zone rules of the server", async () => {
  const store = new TopStore(() => {});
  Object.assign(store.model, orderModel().model);
  const table = zoneTable(fixedRules(3_600_000), 0, 1e13);
  const rejected = async () => err(nlError("wrong_state", "runs an older nl", ""));
  const own = { getTimeZones: async () => ok(table) };
  const client = new Proxy(own, { get: (_, name) => Reflect.get(own, name) ?? rejected });

  for (const poll of createPolls(client as unknown as Client, store, () => ""))
    if (poll.isWanted()) await poll.read();
  store.stop();

  expect(offsetName(1e12, TEST_ZONE)).toBe("UTC+1");
});
