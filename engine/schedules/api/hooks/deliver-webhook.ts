import {
  type DeliverWebhookRequest,
  SchedulesService,
} from "../../../../proto/gen/nl/v1/schedules.ts";
import { DEFAULT_REQUEST_BYTES } from "../../../api/operations/declare.ts";
import type { Handler } from "../../../api/operations/handler.ts";
import { callAtLeader } from "../../../api/pipeline/at-leader.ts";
import type { Caller } from "../../../api/pipeline/caller.ts";
import type { ApiContext } from "../../../api/pipeline/context.ts";
import { method } from "../../../api/pipeline/method.ts";
import { propose, proposeOne } from "../../../api/pipeline/propose.ts";
import { readView } from "../../../api/pipeline/read.ts";
import { idFromKey } from "../../../documents/jobs/id-from-key.ts";
import { asBuffer } from "../../../lib/bytes/as-buffer.ts";
import { err, ok } from "../../../lib/result.ts";
import { type ErrorCode, failWith, type NlError, nlError } from "../../../model/error-code.ts";
import { mintJobId } from "../../../model/ids.ts";
import { SPEC_FILES_BYTES_MAX } from "../../../model/job-spec.ts";
import { ownerRights } from "../../../state/access/owner-rights.ts";
import { isUserOf, SECRET } from "../../../state/secrets/secret.ts";
import { mayRecordRejection } from "../../state/reject-delivery.ts";
import { SCHEDULE, type Schedule } from "../../state/schedule.ts";
import { isDelivered } from "../../state/start-delivery.ts";
import { scheduledSpecs } from "../../state/start-run.ts";
import { deliveryCost, rejectBacklog, rejectOverBudget } from "./delivery-limits.ts";
import { startSignature, type Verified, verifyDelivery } from "./verify-delivery.ts";

const RPC = SchedulesService.deliverWebhook;
const UNVERIFIED = { outcome: "unverified", runId: "" };
/** No schedule has this name, so unverified calls use up only their own rate. */
const UNVERIFIED_CALLS = "";
/** Above that rate they wait this long for their rejection, which slows a flood down. */
const FLOOD_MILLIS = 500;
/** Reading a large body may have used up the deadline of its call. */
const RECORD_MILLIS = 5_000;
/** The run may exist after these errors, or the call is repeated at the next leader. */
const MAY_START: readonly ErrorCode[] = ["indefinite", "no_leader", "unreachable"];

export type OversizedDelivery = Pick<DeliverWebhookRequest, "name" | "headers"> & {
  readonly body: AsyncIterable<Uint8Array>;
};

/** Runs on the server that was called, so that unverified calls are not forwarded to the leader. */
export const deliverWebhook: Handler<"deliverWebhook"> = async (context, caller, request) => {
  if (!request.oversized && (await verified(context, request)) === null) {
    if (context.webhookRates.take(UNVERIFIED_CALLS) > 0) {
      await new Promise<void>((resolve) => context.platform.timers.after(FLOOD_MILLIS, resolve));
      return ok(UNVERIFIED);
    }
    // This server may not have applied a new schedule or secret yet.
    const reading = await readView(context, caller, false);
    if (!reading.ok) return reading;
    if ((await verified(context, request)) === null) return ok(UNVERIFIED);
  }
  return sendToLeader(context, caller, request);
};

/**
 * Verifies a body that is too large for a run, and keeps none of it. It is read whether or not the
 * schedule exists, so that the caller cannot tell.
 */
export async function noteOversized(
  context: ApiContext,
  caller: Caller,
  { name, headers, body }: OversizedDelivery,
): Promise<void> {
  // This server may not have applied a new schedule or secret yet.
  if (context.webhookRates.take(UNVERIFIED_CALLS) === 0) await readView(context, caller, false);
  const hook = await hookOf(context, name);
  const signature = hook && startSignature(headers, hook.check);
  for await (const chunk of body) signature?.hmac?.update(chunk);
  if (
    !signature?.isValid() ||
    !mayRecordRejection(context.replica.view, name, context.replica.time())
  )
    return;
  const deadlineMillis = context.platform.clock.monotonicMillis() + RECORD_MILLIS;
  const request = { name, headers: {}, body: Buffer.alloc(0), oversized: true };
  await sendToLeader(context, { ...caller, deadlineMillis }, request);
}

const sendToLeader: Handler<"deliverWebhook"> = async (context, caller, request) => {
  const options = { runsOn: "leader", limitBytes: DEFAULT_REQUEST_BYTES, waits: false } as const;
  const call = { caller, request: RPC.requestSerialize(request) };
  const response = await callAtLeader(context, method(RPC, startDelivery, options), call);
  return response.ok ? ok(RPC.responseDeserialize(asBuffer(response.value))) : response;
};

/** Runs on the leader, which verifies the call against the newest schedule and secret. */
const startDelivery: Handler<"deliverWebhook"> = async (context, caller, request) => {
  if (request.oversized) {
    const detail = `the request body is larger than ${SPEC_FILES_BYTES_MAX} bytes`;
    await recordRejection(context, caller, { name: request.name, detail });
    return ok({ outcome: "ignored", runId: "" });
  }
  const delivery = await verified(context, request);
  if (delivery === null) return ok(UNVERIFIED);
  const { schedule, key, isPing } = delivery;
  const { id: name, revision, createdIndex } = schedule;
  if (schedule.paused) {
    return failWith("wrong_state", `schedule ${name} is paused`, `nl schedule resume ${name}`);
  }
  if (isPing) return ok({ outcome: "ignored", runId: "" });
  const runId =
    key === null
      ? mintJobId((n) => context.platform.random.below(n))
      : idFromKey(`schedule/${name}/${createdIndex}`, key);
  // Before the rate limit, which a replayed call must not use up.
  if (isDelivered(context.replica.view, schedule, runId)) return ok({ outcome: "repeated", runId });
  const rejection =
    rejectSize(schedule, request.body) ??
    rejectRate(context, name, deliveryCost(schedule, request.body)) ??
    rejectOverBudget(context.replica.view, schedule) ??
    rejectBacklog(context.replica.view, schedule);
  const started =
    rejection === null
      ? await proposeOne(context, caller, {
          body: {
            kind: "start-delivery",
            name,
            revision,
            runId,
            body: request.body,
            cause: "webhook",
          },
          subject: `starting schedule ${name}`,
        })
      : err(rejection);
  if (started.ok) return ok({ outcome: started.value.existed ? "repeated" : "started", runId });
  if (!MAY_START.includes(started.error.code)) {
    await recordRejection(context, caller, { name, detail: started.error.message });
  }
  return started;
};

async function recordRejection(
  context: ApiContext,
  caller: Caller,
  rejected: { readonly name: string; readonly detail: string },
): Promise<void> {
  const { replica, turns } = context;
  const key = `rejected delivery ${rejected.name}`;
  if (turns.isBusy(key) || !mayRecordRejection(replica.view, rejected.name, replica.time())) return;
  await turns.run(key, () => propose(context, caller, { kind: "reject-delivery", ...rejected }));
}

async function verified(
  context: ApiContext,
  request: DeliverWebhookRequest,
): Promise<(Verified & { readonly schedule: Schedule }) | null> {
  const hook = await hookOf(context, request.name);
  const delivery = hook && verifyDelivery({ ...request, body: asBuffer(request.body) }, hook.check);
  return hook && delivery && { ...delivery, schedule: hook.schedule };
}

/** Null without such a schedule, webhook or secret: the caller must not learn which. */
async function hookOf({ replica, vault, platform }: ApiContext, name: string) {
  const { view } = replica;
  const schedule = view.records(SCHEDULE).get(name);
  const secret = view.records(SECRET).get(schedule?.webhook?.secret ?? "");
  if (schedule?.webhook === undefined || secret === undefined) return null;
  const { principal, mayUseAll, webhook } = schedule;
  const isAdmin = mayUseAll && ownerRights(view, principal).mayBeAdmin;
  if (!isAdmin && !isUserOf(secret, principal)) return null;
  const opened = await vault.open(secret.id, secret);
  if (!opened.ok) return null;
  const check = { ...webhook, secret: withoutLineEnd(opened.value), now: platform.clock.now() };
  return { schedule, check };
}

/** `echo` adds one to a secret, and no sender can have it in theirs. */
const withoutLineEnd = (secret: Uint8Array): Buffer =>
  Buffer.from(
    asBuffer(secret)
      .toString("latin1")
      .replace(/\r?\n$/, ""),
    "latin1",
  );

/** The body becomes `stdin`, which shares its limit with a job's `files`. */
function rejectSize({ jobs }: Schedule, body: Uint8Array): NlError | null {
  const used = scheduledSpecs(jobs).map(({ spec }) =>
    spec.files.reduce((sum, { content }) => sum + Buffer.byteLength(content, "base64"), 0),
  );
  const limit = SPEC_FILES_BYTES_MAX - Math.max(...used);
  if (body.length <= limit) return null;
  const message = `the request body is larger than ${limit} bytes`;
  return nlError("too_large", message, "move the files of the schedule's jobs to an upload");
}

function rejectRate({ webhookRates }: ApiContext, name: string, calls: number): NlError | null {
  const waitMillis = webhookRates.take(name, calls);
  if (waitMillis === 0) return null;
  const message = `schedule ${name} receives too many deliveries`;
  return nlError("overloaded", message, "send this one again later", waitMillis);
}
