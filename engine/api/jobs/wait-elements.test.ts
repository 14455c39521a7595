import { expect, test } from "bun:test";
import { WaitElementsRequest } from "../../../proto/gen/nl/v1/calls.ts";
import { FEATURE_LEVEL } from "../../model/feature-level.ts";
import { elementId } from "../../state/jobs/element-id.ts";
import { encodeSpec } from "../../state/jobs/spec-codec.ts";
import { FakeNode } from "../testing/fake-node.ts";
import { specOf, value } from "../testing/live-cluster.ts";
import { cancelJob } from "./cancel-job.ts";
import { submitJob } from "./submit/submit-job.ts";
import { waitElements } from "./wait-elements.ts";

const jobId = "000000000001";

test("returns each finished element once, in order of completion or of creation", async () => {
  const node = new FakeNode({});
  node.register({ nodeId: node.context.nodeId, peerId: node.peerId }, FEATURE_LEVEL);
  node.apply({ kind: "raise-feature-level", featureLevel: FEATURE_LEVEL });
  const { context, caller } = node;
  const array = { count: 3, maxParallel: 0, items: ["a", "b", "c"], only: [] };
  const spec = encodeSpec({ ...specOf("true"), array });
  value(await node.settle(submitJob(context, caller, { jobId, spec })));
  const cancel = (id: string) => node.settle(cancelJob(context, caller, { jobId: id }));
  const wait = async (position: Partial<WaitElementsRequest>) => {
    const request = WaitElementsRequest.fromPartial({ jobId, ...position });
    const { elements, next, open, done } = value(
      await node.settle(waitElements(context, caller, request)),
    );
    return { items: elements.map(({ job }) => job?.arrayItem), next, open, done };
  };

  await cancel(elementId(jobId, 0));
  await cancel(elementId(jobId, 2));
  expect(await wait({ inOrder: true })).toEqual({ items: ["a"], next: 1, open: [], done: false });
  expect(await wait({})).toEqual({ items: ["a", "c"], next: 3, open: [1], done: false });

  await cancel(jobId);
  expect(await wait({ next: 3, open: [1] })).toEqual({
    items: ["b"],
    next: 3,
    open: [],
    done: true,
  });
});
