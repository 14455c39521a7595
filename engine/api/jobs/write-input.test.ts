import { expect, test } from "bun:test";
import { WriteInputRequest } from "../../../proto/gen/nl/v1/jobs.ts";
import type { JobId } from "../../model/ids.ts";
import { reportOf } from "../../state/testing/test-cluster.ts";
import { FakeNode } from "../testing/fake-node.ts";
import { writeInput } from "./write-input.ts";

test("the node that runs a job gets its full id, even if the caller gave a prefix", async () => {
  const fake = new FakeNode({ size: 3 });
  const jobId = "0123456789ab" as JobId;
  const runner = fake.cluster.nodes.find(({ nodeId }) => nodeId !== fake.context.nodeId);
  if (runner === undefined) throw new Error("three nodes");
  const { nodeId } = runner;
  fake.register(runner);
  fake.submit(jobId);
  fake.apply({
    kind: "assign-attempts",
    assignments: [{ jobId, number: 1, nodeId, cause: "first" }],
  });
  const [attempt] = fake.context.replica.view.attemptsOf(jobId);
  if (attempt === undefined) throw new Error("an attempt");
  fake.apply({ kind: "report-attempts", reports: [reportOf(attempt, { phase: "running" })] });

  const chunk = { jobId: jobId.slice(0, 4), offset: 0, data: Buffer.from("x"), end: false };
  await fake.settle(writeInput(fake.context, fake.caller, chunk));

  expect(fake.hops.map(({ request }) => WriteInputRequest.decode(request).jobId)).toEqual([jobId]);
});

test("a job that has not started does not accept the end of input, and reports that", async () => {
  const fake = new FakeNode();
  const jobId = "0123456789ab";
  fake.submit(jobId);

  const chunk = { jobId, offset: 0, data: Buffer.alloc(0), end: true };
  const answer = await fake.settle(writeInput(fake.context, fake.caller, chunk));

  expect(answer).toEqual({ ok: true, value: { offset: 0, closed: false, waits: true } });
});
