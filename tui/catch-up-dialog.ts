import type { CallResult, Client } from "../engine/client/client.ts";
import { ok } from "../engine/lib/result.ts";
import { localTime } from "../engine/lib/time/local-time.ts";
import type { Dialog } from "../engine/ui/view/ui-state.ts";

/** The question before a resumption. Null if no paused time would start. */
export async function catchUpDialog(client: Client, name: string): CallResult<Dialog | null> {
  const found = await client.getSchedule(name);
  if (!found.ok) return found;
  const { schedule, startsOnResume } = found.value;
  if (startsOnResume === undefined) return ok(null);
  const time = localTime(startsOnResume, schedule?.definition?.timezone ?? "UTC");
  const answer = (noCatchUp: boolean, warning: string) => ({
    effect: { kind: "pause", name, paused: false, noCatchUp } as const,
    cli: `nl schedule resume ${name} --${noCatchUp ? "no-" : ""}catch-up`,
    warnings: [warning],
  });
  return ok({
    title: `Resume ${name}?`,
    facts: [`it was paused at its time ${time}`],
    focus: "no",
    ...answer(false, "that run STARTS now; press c to leave it missed"),
    alternative: answer(true, "that run stays MISSED; press c to start it"),
  });
}
