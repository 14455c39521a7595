import { ok } from "../../lib/result.ts";
import type { NodeContact } from "../../platform/leader-calls.ts";
import { maySeeValues } from "../jobs/redact-job.ts";
import { withView } from "../operations/handler.ts";

/** Every user can list the names of schedules, but a reason quotes from the definition. */
export const getLosses = withView<"getLosses">(({ context, caller, view }) => {
  const contacts = [...context.digests.contacts()];
  const nodesThat = (matches: (contact: NodeContact) => boolean) =>
    new Set(contacts.filter(([, contact]) => matches(contact)).map(([nodeId]) => nodeId));
  const losses = context.duties.losses({
    down: nodesThat(({ suspect, isPeerDown }) => suspect || isPeerDown),
    lowOnDisk: nodesThat(({ lowOnDisk }) => lowOnDisk),
    unreachable: context.digests.unreachable(),
  });
  const stopped = losses.stopped.map(({ name, reason }) => {
    const schedule = view.upward.schedules(view).get(name);
    return { name, reason: schedule && maySeeValues(caller, schedule) ? reason : "" };
  });
  return ok({ ...losses, stopped });
});
