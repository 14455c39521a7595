import { expect, test } from "bun:test";
import { sampleJob, sampleModel, sampleNode } from "./testing/sample-model.ts";
import { waitReason } from "./wait-reasons.ts";

test.each([
  [["node=n1"], "queued"],
  [["disk=hdd"], "waiting for a node with label disk=hdd"],
  [["disk=ssd=2"], "no matching node is accepting jobs"],
  [["disk", "node=n1"], "does not fit on any node"],
])("a job that requires %p: %p", (require, words) => {
  const model = sampleModel();
  const drained = { labels: { disk: "ssd=2" }, eligibility: "drained" };
  model.nodes.set("n3", sampleNode("n3", drained));
  const job = sampleJob("01j9xk5aaaaa");

  expect(waitReason({ ...job, spec: job.spec && { ...job.spec, require } }, model)).toBe(words);
});
