import type { Client } from "../engine/client/client.ts";
import { localTime } from "../engine/lib/time/local-time.ts";
import type { Dialog } from "../engine/ui/view/ui-state.ts";

/** The question before a resumption. Null if no paused time would start. */
export async function catchUpDialog(client: Client, name: string): Promise<Dialog | null> {
  const found = await client.getSchedule(name);
  const { schedule, startsOnResume } = found.ok ? found.value : {};
  if (startsOnResume === undefined) return null;
  const time = localTime(startsOnResume, schedule?.definition?.timezone ?? "UTC");
  const answer = (noCatchUp: boolean, warning: string) => ({
    effect: { kind: "pause", name, paused: false, noCatchUp } as const,
    cli: `nl schedule resume ${name} --${noCatchUp ? "no-" : ""}catch-up`,
    warnings: [warning],
  });
  return {
    title: `Resume ${name}?`,
    facts: [`it was paused at its time ${time}`],
    focus: "no",
    ...answer(false, "that run STARTS now; press c to leave it missed"),
    alternative: answer(true, "that run stays MISSED; press c to start it"),
  };
}
