import { machineTimezone } from "../../engine/node/zones/machine-timezone.ts";
import { hasOtherTimes, type Unzoned } from "../../engine/schedules/documents-checks.ts";
import {
  keptZone,
  SCHEDULE_DEFAULTS,
  zonedFromWire,
} from "../../engine/schedules/model-definition.ts";
import { promptLine } from "../cli/input/prompt-line.ts";
import { nlFailure } from "../cli/nl-failure.ts";
import type { World } from "../cli/world.ts";

type Choice = Unzoned & {
  readonly stored: Parameters<typeof zonedFromWire>[0] | undefined;
  readonly clusterZone: string | undefined;
  /** How the caller names a zone. */
  readonly setting: "timezone:" | "--timezone";
};

const UTC = SCHEDULE_DEFAULTS.timezone;

/** Finding the machine's zone reads files, and one command can choose for many schedules. */
const ownZones = new WeakMap<World, string | null>();

/** The stored zone, or the cluster's. Otherwise the caller chooses, if her own would give other times. */
export async function chooseZone(choice: Choice, world: World): Promise<string> {
  const { schedule, stored, clusterZone, setting } = choice;
  const known = keptZone(stored && zonedFromWire(stored), { ...schedule, ...schedule.alert });
  const given = known ?? clusterZone;
  if (given !== undefined) return given;
  const own = ownZones.getOrInsertComputed(world, ({ env }) => machineTimezone(env["TZ"]));
  if (!hasOtherTimes(choice, own, world.now())) return UTC;
  const answer = world.inIsTerminal ? await promptZone(schedule.name, own, world) : "";
  if (answer !== "") return answer;
  const zone = own ?? "ZONE";
  throw nlFailure(
    "invalid_spec",
    `its times need a time zone, because this machine is ${own === null ? "not known to be in UTC" : `in ${own}`}`,
    `add ${setting} ${zone} or ${setting} UTC; for all new schedules, run nl defaults set timezone=${zone}`,
  );
}

/** Empty without an answer. The zone is validated with the schedule. */
async function promptZone(name: string, own: string | null, world: World): Promise<string> {
  const offered = own === null ? [UTC] : [own, UTC];
  const list = offered.map((zone, at) => `${at + 1} for ${zone}`).join(", ");
  const answer = await promptLine(`time zone of schedule ${name}? [${list}, or a name]`, world);
  return offered[Number(answer) - 1] ?? answer;
}
