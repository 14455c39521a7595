import { orderByNeeds } from "../../engine/lib/order-by-needs.ts";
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
  const all = [...desired.values()];
  if (all.every(({ resource }) => !resource.needs?.length)) return all;
  const final = (name: string): Relations => desired.get(name)?.resource ?? stored.get(name) ?? {};
  for (const one of all) {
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
  const order = orderByNeeds(removed.keys(), dependentsIn(removed));
  return order.ok ? order.value : [...removed.keys()];
}

/** The schedules before and after all steps. */
export type Transition = {
  readonly stored: ReadonlyMap<string, Relations>;
  readonly final: ReadonlyMap<string, Relations>;
};

const timesSource = (one?: Relations): string | undefined =>
  one?.when?.kind === "none" ? one.needs?.[0] : undefined;

/**
 * For each schedule whose times change: those that stop inheriting them. They come first, because
 * they would otherwise have the new times, or none, in between.
 */
export function formerHeirs({ stored, final }: Transition): ReadonlyMap<string, string[]> {
  const heirs = new Map<string, string[]>();
  for (const [name, one] of stored) {
    const source = timesSource(one);
    if (source === undefined) continue;
    const [before, after] = [stored.get(source), final.get(source)];
    if (!before || !after || timesSource(final.get(name)) === source) continue;
    const losesTimes = after.when?.kind === "none" && timesSource(after) === undefined;
    // A need that is removed late could close a cycle in between.
    const keepsNeeds = (before.needs ?? []).every((needed) => after.needs?.includes(needed));
    if (losesTimes || (keepsNeeds && final.has(name) && !Bun.deepEquals(before.when, after.when))) {
      heirs.getOrInsertComputed(source, () => []).push(name);
    }
  }
  return heirs;
}

/** Moves each schedule behind its former heirs. `names` has the changes, and then the removals. */
export function afterFormerHeirs(
  names: readonly string[],
  transition: Transition,
): readonly string[] {
  const { stored, final } = transition;
  const heirs = formerHeirs(transition);
  if (heirs.size === 0) return names;
  const needsOf = (name: string): readonly string[] =>
    (final.get(name)?.needs ?? []).flatMap((one) => (heirs.has(one) ? needsOf(one) : one));
  const dependents = dependentsIn(stored);
  const order = orderByNeeds(names, (name) =>
    final.has(name) ? [...needsOf(name), ...(heirs.get(name) ?? [])] : dependents(name),
  );
  return order.ok ? order.value : names;
}

function dependentsIn(all: ReadonlyMap<string, Relations>): (name: string) => readonly string[] {
  const edges = [...all].flatMap(([by, { needs = [] }]) => needs.map((name) => ({ name, by })));
  const dependents = Map.groupBy(edges, ({ name }) => name);
  return (name) => dependents.get(name)?.map(({ by }) => by) ?? [];
}
