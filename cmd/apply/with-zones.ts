import type { Client } from "../../engine/client/client.ts";
import { mapping } from "../../engine/documents/flows/each-job.ts";
import { dependsOnZone, lacksZone } from "../../engine/schedules/documents-checks.ts";
import { nlFailure, orFail } from "../cli/nl-failure.ts";
import type { World } from "../cli/world.ts";
import { failureAt } from "../jobs/submit/locate-error.ts";
import { chooseZone } from "../schedules/choose-zone.ts";
import { type NamedResource, subjectOf } from "./desired-resource.ts";
import { type DesiredFiles, withResources } from "./desired-set.ts";
import { schedules } from "./schedules.ts";

type Zoned = { readonly name: string; readonly timezone: string };

/** Gives a zone to each schedule that names none. Within a file, they must all get the same. */
export async function withZones(
  client: Client,
  files: DesiredFiles,
  world: World,
): Promise<DesiredFiles> {
  const unzoned = [...(files.sections.get(schedules)?.values() ?? [])].flatMap((one) => {
    const schedule = one.resource.reviewed;
    const at = mapping(one.value)["at"];
    return schedule && lacksZone(one.value, schedule) ? { one, schedule, at } : [];
  });
  if (unzoned.length === 0) return files;
  const [listed, defaults] = await Promise.all([client.listSchedules(), client.getJobDefaults()]);
  const stored = new Map(
    orFail(listed).schedules.map(({ definition }) => [definition?.name, definition]),
  );
  const common = { clusterZone: orFail(defaults).timezone, setting: "timezone:" } as const;
  const firstOfFile = new Map<string, Zoned>();
  const changed: NamedResource[] = [];
  for (const { one, ...read } of unzoned) {
    const { name, file, value } = one;
    const timezone = await chooseZone(
      { ...read, ...common, stored: stored.get(name) },
      world,
    ).catch((failure: unknown) => Promise.reject(failureAt(subjectOf(one), failure)));
    if (dependsOnZone(read))
      requireZone(one, timezone, firstOfFile.getOrInsert(file, { name, timezone }));
    if (timezone !== read.schedule.timezone)
      changed.push(await one.withValue({ ...mapping(value), timezone }));
  }
  return withResources(files, changed);
}

function requireZone(one: NamedResource, timezone: string, first: Zoned): void {
  if (timezone === first.timezone) return;
  const message = `${subjectOf(one)}: would get the time zone ${timezone}, but ${first.name} in the same file ${first.timezone}`;
  throw nlFailure("invalid_spec", message, "set timezone in both schedules");
}
