import { expect, test } from "bun:test";
import type { Client } from "../engine/client/client.ts";
import { err } from "../engine/lib/result.ts";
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
