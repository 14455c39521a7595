import { expect, test } from "bun:test";
import { CallsService, ManyRequest } from "../../proto/gen/nl/v1/calls.ts";
import { JobsService } from "../../proto/gen/nl/v1/jobs.ts";
import { nlError } from "../model/error-code.ts";
import { type BatchedResult, CallsTogether, type Rpc } from "./calls-together.ts";

const cancel = JobsService.cancelJob;
const request = (jobId: string): Buffer => cancel.requestSerialize({ jobId });
const cancelled = (jobId: string): Buffer =>
  cancel.responseSerialize({ jobId, state: "cancelled", index: 1 });

/** A node that cancels every job except "gone". */
function node() {
  const calls: string[] = [];
  async function send<Res>(rpc: Rpc<never, Res>, bytes: Buffer): Promise<BatchedResult<Res>> {
    calls.push(rpc.path);
    if (rpc.path !== CallsService.many.path) {
      const { jobId } = cancel.requestDeserialize(bytes);
      return { ok: true, value: rpc.responseDeserialize(cancelled(jobId)) };
    }
    const answers = ManyRequest.decode(bytes).requests.map((one) => {
      const { jobId } = cancel.requestDeserialize(Buffer.from(one));
      return jobId === "gone"
        ? { response: Buffer.alloc(0), failure: nlError("not_found", "no job") }
        : { response: cancelled(jobId), failure: undefined };
    });
    const response = CallsService.many.responseSerialize({ answers });
    return { ok: true, value: rpc.responseDeserialize(response) };
  }
  return { calls, to: { address: "n1", send } };
}

test("batches the calls of one turn and returns a result for each", async () => {
  const [together, { calls, to }] = [new CallsTogether(), node()];

  const answers = await Promise.all(
    ["a", "gone", "b"].map((id) => together.try(cancel, request(id), to)),
  );

  expect(answers).toMatchObject([
    { ok: true, value: { jobId: "a" } },
    { ok: false, told: true, error: { code: "not_found" } },
    { ok: true, value: { jobId: "b" } },
  ]);
  expect(calls).toEqual([CallsService.many.path]);
});

test("does not batch a single call", async () => {
  const alone = node();

  await new CallsTogether().try(cancel, request("a"), alone.to);

  expect(alone.calls).toEqual([cancel.path]);
});
