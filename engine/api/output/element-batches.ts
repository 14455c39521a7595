import {
  CallsService,
  type FinishedElement,
  type WaitElementsRequest,
} from "../../../proto/gen/nl/v1/calls.ts";
import { firstOf, whenAborted } from "../../lib/first-of.ts";
import { ok, type Result } from "../../lib/result.ts";
import type { NlError } from "../../model/error-code.ts";
import { batchMillis } from "../../model/jobs/element-pace.ts";
import { type Call, callApi } from "../http/route.ts";

/** Every element before the position `resumeAt` is in this batch or an earlier one. */
export type ElementBatch = {
  readonly elements: readonly FinishedElement[];
  readonly resumeAt: number;
};

/** The elements of an array as they finish. It ends with the array, or when the caller leaves. */
export async function* elementBatches(
  call: Call,
  first: Omit<WaitElementsRequest, "open">,
): AsyncGenerator<Result<ElementBatch, NlError>> {
  const { clock, timers } = call.deps.platform;
  const { signal } = call.caller;
  const startedAt = clock.monotonicMillis();
  for (let request: WaitElementsRequest = { ...first, open: [] }; !signal.aborted;) {
    const requestedAt = clock.monotonicMillis();
    const batch = await callApi(call, CallsService.waitElements, request);
    if (!batch.ok) return yield batch;
    const { elements, next, open, done } = batch.value;
    if (elements.length > 0) yield ok({ elements, resumeAt: open[0] ?? next });
    if (done) return;
    request = { ...request, next, open };
    const dueAt = requestedAt + batchMillis(batch.value, requestedAt - startedAt);
    const restMillis = dueAt - clock.monotonicMillis();
    if (restMillis > 0)
      await firstOf(whenAborted(signal), (finish) => timers.after(restMillis, finish));
  }
}
