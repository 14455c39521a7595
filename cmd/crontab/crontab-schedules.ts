import type { Client } from "../../engine/client/client.ts";
import type { StoredResource } from "../apply/desired-resource.ts";
import { inRemovalOrder } from "../apply/needs-order.ts";
import { schedules } from "../apply/schedules.ts";
import { orFail } from "../cli/nl-failure.ts";
import { crontabProject } from "./adoption.ts";

/** The cluster's schedules: those of this crontab by name, and the names of the others. */
export type ClusterSchedules = {
  readonly own: ReadonlyMap<string, StoredResource>;
  readonly foreign: ReadonlySet<string>;
  readonly all: readonly StoredResource[];
};

export async function readSchedules(client: Client): Promise<ClusterSchedules> {
  const { user } = orFail(await client.whoAmI());
  const project = crontabProject();
  const all = await schedules.list(client);
  const { own = [], foreign = [] } = Object.groupBy(all, (one) =>
    one.project === project && one.principal === `user/${user}` ? "own" : "foreign",
  );
  return {
    own: new Map(own.map((one) => [one.name, one])),
    foreign: new Set(foreign.map(({ name }) => name)),
    all,
  };
}

/** The crontab's schedules that `kept` lacks, with those that need others first. */
export const leftSchedules = (
  { own }: ClusterSchedules,
  kept: { has(name: string): boolean } = new Set(),
): readonly string[] => inRemovalOrder(new Map([...own].filter(([name]) => !kept.has(name))));
