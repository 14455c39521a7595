import { expect, test } from "bun:test";
import { ForwardRequest, ForwardResponse } from "../../../proto/gen/nl/v1/forward.ts";
import {
  JobsService,
  SignalJobRequest,
  WriteInputRequest,
  WriteInputResponse,
} from "../../../proto/gen/nl/v1/jobs.ts";
import type { Caller } from "./caller.ts";
import { createWorkerApi, type WorkerApiOptions } from "./worker-api.ts";

const SERVER = { principal: { kind: "node", nodeId: "n1" } } as Caller;
const jobId = "rbjj3q618qbe";
const INPUT = {
  method: JobsService.writeInput.path,
  request: WriteInputRequest.encode(WriteInputRequest.fromPartial({ jobId })).finish(),
};
const SIGNAL = {
  method: JobsService.signalJob.path,
  request: SignalJobRequest.encode({ jobId, signal: "HUP" }).finish(),
};

/** Forwards a call to a worker that knows of no running attempt. */
function forward({ method, request }: typeof INPUT | typeof SIGNAL, knowsAttempts: boolean) {
  const options: Partial<WorkerApiOptions> = {
    isServer: () => true,
    runningAttempt: () => null,
    knowsAttempts: () => knowsAttempts,
  };
  const call = ForwardRequest.fromPartial({
    method,
    request: Buffer.from(request),
    principal: "node/n1",
  });
  const bytes = Buffer.from(ForwardRequest.encode(call).finish());
  return createWorkerApi(options as WorkerApiOptions).forwarded(SERVER, bytes);
}

test.each([
  ["input", INPUT],
  ["a signal", SIGNAL],
])("a worker that has just started asks to retry %s", async (_, call) => {
  expect(await forward(call, false)).toMatchObject({ ok: false, error: { code: "unreachable" } });
});

test("a worker that knows its attempts closes the input of any other job", async () => {
  const forwarded = await forward(INPUT, true);
  if (!forwarded.ok) throw new Error(forwarded.error.message);

  const { response } = ForwardResponse.decode(forwarded.value);
  expect(WriteInputResponse.decode(response).closed).toBe(true);
});
