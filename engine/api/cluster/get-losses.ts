import { ok } from "../../lib/result.ts";
import type { NodeContact } from "../../platform/leader-calls.ts";
import { SCHEDULE } from "../../state/schedules/schedule.ts";
import { maySeeValues } from "../jobs/redact-job.ts";
import type { Handler } from "../operations/handler.ts";
import { readView } from "../pipeline/read.ts";

/** Every user can list the names of schedules, but a reason quotes from the definition. */
export const getLosses: Handler<"getLosses"> = async (context, caller, { stale }) => {
  const reading = await readView(context, caller, stale);
  if (!reading.ok) return reading;
  const contacts = [...context.digests.contacts()];
  const nodesThat = (matches: (contact: NodeContact) => boolean) =>
    new Set(contacts.filter(([, contact]) => matches(contact)).map(([nodeId]) => nodeId));
  const losses = context.duties.losses({
    down: nodesThat(({ suspect, isPeerDown }) => suspect || isPeerDown),
    lowOnDisk: nodesThat(({ lowOnDisk }) => lowOnDisk),
    unreachable: context.digests.unreachable(),
  });
  const stopped = losses.stopped.map(({ name, reason }) => {
    const schedule = reading.value.view.records(SCHEDULE).get(name);
    return { name, reason: schedule && maySeeValues(caller, schedule) ? reason : "" };
  });
  return ok({ ...losses, stopped });
};
