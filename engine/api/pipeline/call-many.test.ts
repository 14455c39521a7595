import { expect, test } from "bun:test";
import { CallsService } from "../../../proto/gen/nl/v1/calls.ts";
import { JobsService } from "../../../proto/gen/nl/v1/jobs.ts";
import { asBuffer } from "../../lib/bytes/as-buffer.ts";
import { encodeSpec } from "../../state/jobs/spec-codec.ts";
import { submitJob } from "../jobs/submit/submit-job.ts";
import { METHODS } from "../operations/registry.ts";
import { FakeNode } from "../testing/fake-node.ts";
import { specOf, value } from "../testing/live-cluster.ts";

const id = (n: number): string => String(n).padStart(12, "0");

function many(node: FakeNode, method: string, requests: Buffer[], caller = node.caller) {
  const bytes = CallsService.many.requestSerialize({ method, requests });
  const answer = METHODS.get(CallsService.many.path)?.run(node.context, caller, bytes);
  if (answer === undefined) throw new Error("no such method");
  return node.settle(answer);
}

test("batched cancels wait for capacity, and one failure does not affect the others", async () => {
  const node = new FakeNode({ replica: { maxWaitingProposals: 2 } });
  for (const n of [1, 2, 3, 4, 5]) {
    const submission = { jobId: id(n), spec: encodeSpec(specOf("true")) };
    value(await node.settle(submitJob(node.context, node.caller, submission)));
  }
  const requests = [1, 2, 9, 3, 4, 5].map((n) =>
    JobsService.cancelJob.requestSerialize({ jobId: id(n) }),
  );

  const answer = value(await many(node, JobsService.cancelJob.path, requests));

  const { answers } = CallsService.many.responseDeserialize(asBuffer(answer));
  const codes = answers.map(({ failure }) => failure?.code ?? "");
  expect(codes).toEqual(["", "", "not_found", "", "", ""]);
  expect(node.context.replica.view.counts.cancelled).toBe(5);
});

test("a batch requires permission for its method, and batches cannot be nested", async () => {
  const node = new FakeNode({});
  const viewer = {
    ...node.caller,
    principal: { kind: "user", name: "eve", role: "viewer" } as const,
  };
  const requests = [JobsService.cancelJob.requestSerialize({ jobId: id(1) })];

  const rejected = await many(node, JobsService.cancelJob.path, requests, viewer);
  const nested = await many(node, CallsService.many.path, requests);
  const longLived = await many(node, JobsService.waitJob.path, requests);

  expect(rejected).toMatchObject({ ok: false, error: { code: "forbidden" } });
  expect(nested).toMatchObject({ ok: false, error: { code: "invalid_argument" } });
  expect(longLived).toMatchObject({ ok: false, error: { code: "invalid_argument" } });
});
