import { offsetName } from "../../engine/lib/time/local-time.ts";
import { machineTimezone } from "../../engine/node/zones/machine-timezone.ts";
import type { World } from "../cli/world.ts";

const QUARTER_MILLIS = 91 * 86_400_000;
const NAMED_MAX = 3;

/** Whether a change sets the zone of a schedule. */
export const setsZone = ({
  change,
  fields,
}: {
  change: string;
  fields: readonly string[];
}): boolean => change === "created" || fields.includes("timezone");

/** cron uses the machine's zone, so its users expect that. Call it when schedules get UTC. */
export function noteDefaultZone(names: readonly string[], world: World): void {
  if (names.length === 0) return;
  const zone = machineTimezone(world.env["TZ"]);
  const times = [0, 1, 2, 3].map((quarter) => world.now() + quarter * QUARTER_MILLIS);
  if (zone !== null && times.every((at) => offsetName(at, zone) === "UTC")) return;
  const more = names.length > NAMED_MAX ? ` and ${names.length - NAMED_MAX} more` : "";
  const subject = `the times of ${names.slice(0, NAMED_MAX).join(", ")}${more}`;
  const setting = zone === null ? "timezone" : `timezone to ${zone}`;
  world.err(`note: ${subject} are in UTC; for this machine's local time, set ${setting}\n`);
}
