import { orderByNeeds } from "../../engine/model/triggers/order-by-needs.ts";
import { nlFailure } from "../cli/nl-failure.ts";
import { type NamedResource, type Relations, subjectOf } from "./desired-resource.ts";

/**
 * The desired resources, each after those that it needs, also by way of `stored` ones. In this
 * order, no state in between has a cycle. Throws if the final state would be invalid.
 */
export function inNeedsOrder(
  desired: ReadonlyMap<string, NamedResource>,
  stored: ReadonlyMap<string, Relations>,
): readonly NamedResource[] {
  const final = (name: string): Relations => desired.get(name)?.resource ?? stored.get(name) ?? {};
  for (const one of desired.values()) {
    const [first] = one.resource.needs ?? [];
    if (first === undefined || one.resource.when?.kind !== "none") continue;
    if (final(first).when?.kind !== "none" || final(first).needs?.length) continue;
    const message = `${subjectOf(one)} takes its times from ${first}, which would have none`;
    throw nlFailure("invalid_spec", message, "set cron or every on one of them");
  }
  const order = orderByNeeds(desired.keys(), (name) => final(name).needs);
  const resources = (order.ok ? order.value : order.error).flatMap(
    (name) => desired.get(name) ?? [],
  );
  if (order.ok) return resources;
  const [start = ""] = resources.map(subjectOf);
  const message = `${start}: needs form a cycle: ${order.error.join(" -> ")}`;
  throw nlFailure("invalid_spec", message, "remove one of them from needs");
}

/** A schedule can be removed only after those that need it. */
export function inRemovalOrder(removed: ReadonlyMap<string, Relations>): readonly string[] {
  const edges = [...removed].flatMap(([by, { needs = [] }]) => needs.map((name) => ({ name, by })));
  const dependents = Map.groupBy(edges, ({ name }) => name);
  const order = orderByNeeds(removed.keys(), (name) => dependents.get(name)?.map(({ by }) => by));
  return order.ok ? order.value : [...removed.keys()];
}
