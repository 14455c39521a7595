import { expect, test } from "bun:test";
import type { Client } from "../engine/client/client.ts";
import { err, ok } from "../engine/lib/result.ts";
import { nlError } from "../engine/model/error-code.ts";
import { orderModel } from "../engine/ui/view/testing/order-model.ts";
import { createPolls } from "./polls.ts";
import { TopStore } from "./store.ts";

test("an older server leaves usage unknown without an error, and a flow is named once", async () => {
  const { model, flow } = orderModel();
  const store = new TopStore(() => {});
  Object.assign(store.model, model);
  store.setPolled({ usage: { nodes: new Map(), jobs: new Map() } });
  const rejected = async () => err(nlError("wrong_state", "runs an older nl", ""));
  const requested: string[] = [];
  const client: Partial<Client> = {
    getLiveUsage: rejected,
    getOverview: rejected,
    listQueue: rejected,
    async getFlow(id) {
      requested.push(id);
      return ok({ flow: flow.info, steps: [], index: 1 });
    },
  };
  const polls = createPolls(client as Client, store);

  for (const poll of [...polls, ...polls]) if (poll.isWanted()) await poll.read();
  store.stop();

  expect(store.model.polled.usage).toBeNull();
  expect(store.ui.message).toBeNull();
  expect(requested).toEqual([flow.info.id]);
  expect(store.model.polled.flowNames.get(flow.info.id)).toBe("nightly");
});
