import { describe, expect, test } from "bun:test";
import type { WatchRequest } from "../../../proto/gen/nl/v1/watch.ts";
import type { ApiContext } from "../pipeline/context.ts";
import { FakeNode } from "../testing/fake-node.ts";
import type { WatchSink } from "./subscriber.ts";
import { watch } from "./watch.ts";
import { WatchHub } from "./watch-hub.ts";

const REQUEST: WatchRequest = {
  jobs: true,
  nodes: false,
  events: false,
  status: false,
  jobId: "",
  finishedLimit: 0,
  sinceRevision: "",
  wholeArrays: false,
  array: "",
};

const sink: WatchSink = { send: () => true, end: () => {} };

const begin = (node: FakeNode, jobId: string) => {
  const context: ApiContext & { readonly hub: WatchHub } = {
    ...node.context,
    hub: new WatchHub(node.context),
  };
  return node.settle(watch(context, node.caller, { request: { ...REQUEST, jobId }, sink }));
};

describe("a watch of one job", () => {
  test("that this node does not know is not reported as missing without a leader", async () => {
    const node = new FakeNode({ size: 3, follows: true });
    node.cluster.network.cut(node.peerId);
    node.cluster.world.advance(5_000);

    const begun = await begin(node, "aaaaaaaaaaaa");

    expect(begun).toMatchObject({ ok: false, error: { code: "no_leader" } });
  });

  test("is not found when the cluster does not know it", async () => {
    const begun = await begin(new FakeNode(), "aaaaaaaaaaaa");

    expect(begun).toMatchObject({ ok: false, error: { code: "not_found" } });
  });
});
