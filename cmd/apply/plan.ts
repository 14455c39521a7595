import type { Client } from "../../engine/client/client.ts";
import { PROJECTS_LEVEL } from "../../engine/model/feature-level.ts";
import { nlFailure, orFail } from "../cli/nl-failure.ts";
import { failureAt } from "../jobs/submit/locate-error.ts";
import {
  type ApplyOptions,
  type Change,
  type NamedResource,
  type Section,
  type StoredResource,
  subjectOf,
} from "./desired-resource.ts";
import type { ByName, DesiredFiles } from "./desired-set.ts";
import { type FieldChange, fieldChanges } from "./field-changes.ts";
import { inNeedsOrder, inRemovalOrder } from "./needs-order.ts";
import { SECTIONS } from "./sections.ts";
import { templates } from "./templates.ts";

/** The planned change to one resource, and how to apply it. */
export type Step = Change & {
  readonly kind: string;
  readonly name: string;
  readonly values: readonly FieldChange[];
  /** What a removal loses. */
  readonly loses: readonly string[];
  readonly take: () => Promise<void>;
};

type Options = { readonly takeOver: boolean; readonly prune: boolean };

type Planning = Options & {
  readonly client: Client;
  readonly files: DesiredFiles;
  readonly principal: string;
  readonly hasLimits: boolean;
};

/** One section of the files, and what the cluster has of its kind. */
type Part = {
  readonly section: Section;
  readonly desired: ByName;
  readonly stored: ReadonlyMap<string, StoredResource>;
};

const REQUESTS_AT_ONCE = 16;

/** Has the cluster validate every step. Changes nothing. Removals come last. */
export async function plan(client: Client, files: DesiredFiles, options: Options): Promise<Step[]> {
  if (files.project !== undefined) await requireProjects(client);
  const { user, role } = orFail(await client.whoAmI());
  const planning = {
    ...options,
    client,
    files,
    principal: `user/${user}`,
    hasLimits: role !== "admin",
  };
  const changes: Step[] = [];
  const removals: Step[] = [];
  for (const section of new Set([
    ...files.sections.keys(),
    ...(options.prune ? SECTIONS.values() : []),
  ])) {
    const stored = new Map((await section.list(client)).map((one) => [one.name, one]));
    const part = { section, stored, desired: files.sections.get(section) ?? new Map() };
    checkLimits(part, planning);
    changes.push(...(await planChanges(part, planning)));
    if (options.prune) removals.push(...(await planRemovals(part, planning)));
  }
  return [...changes, ...removals];
}

/** An older server would drop the name, and a later prune without one would remove the resources. */
async function requireProjects(client: Client): Promise<void> {
  const { featureLevel } = orFail(await client.getStatus());
  if (featureLevel >= PROJECTS_LEVEL) return;
  const message = `a project requires feature level ${PROJECTS_LEVEL}, but the cluster is at level ${featureLevel}`;
  throw nlFailure("refused", message, "upgrade every node: nl help upgrades");
}

/** The cluster checks each addition alone, so it would reject one of many only halfway. */
function checkLimits({ section, desired, stored }: Part, { principal, hasLimits }: Planning): void {
  const added = [...desired.values()].filter(({ name }) => !stored.has(name));
  const own = [...stored.values()].filter((one) => one.principal === principal);
  const { cluster = Number.POSITIVE_INFINITY, user = cluster } = section.limits ?? {};
  const free = Math.min(cluster - stored.size, hasLimits ? user - own.length : cluster);
  const excess = added[Math.max(0, free)];
  if (excess === undefined) return;
  const limit = free === cluster - stored.size ? `is ${cluster}` : `per user is ${user}`;
  const message = `${subjectOf(excess)}: too many ${section.noun}s: the limit ${limit}`;
  throw nlFailure("refused", message, "remove some first: --prune removes only after it has added");
}

function planChanges({ desired, stored }: Part, planning: Planning): Promise<Step[]> {
  const ordered = inNeedsOrder(desired, stored);
  const { takeOver, files } = planning;
  const together = onePerInterval(ordered, stored);
  const isDesired = (name: string): boolean => desired.has(name);
  const outside = [...stored.values()].filter(({ name }) => !isDesired(name));
  const neededOutside = new Set(outside.flatMap(({ needs = [] }) => needs.filter(isDesired)));
  return inBatches(ordered, (one) => {
    const { needs = [] } = one.resource;
    // A schedule outside the set can lead back into it.
    const planned = needs.every(isDesired) ? needs : [...needs.filter(isDesired), ...neededOutside];
    const options = {
      takeOver,
      project: files.project,
      planned,
      together,
      stored: stored.get(one.name),
    };
    return located(one, planChange(one, options, planning.client));
  });
}

/** For each interval: a schedule that has it already, or else the first that will. */
function onePerInterval(ordered: readonly NamedResource[], stored: Part["stored"]): string[] {
  const intervals = ordered.flatMap(({ name, resource: { when } }) =>
    when?.kind === "every"
      ? { name, millis: when.everyMillis, isKept: Bun.deepEquals(stored.get(name)?.when, when) }
      : [],
  );
  const groups = [...Map.groupBy(intervals, ({ millis }) => millis).values()];
  return groups.flatMap((group) => (group.find(({ isKept }) => isKept) ?? group[0])?.name ?? []);
}

async function planChange(
  one: NamedResource,
  options: ApplyOptions,
  client: Client,
): Promise<Step> {
  const { section, name, resource } = one;
  const { stored, takeOver, project = stored?.project } = options;
  const isMoved = stored !== undefined && stored.project !== project;
  if (isMoved && stored.project !== undefined && !takeOver) {
    const hint = `rename it, or move it to ${project} with --take-over`;
    throw nlFailure("wrong_state", `belongs to the project ${stored.project}`, hint);
  }
  const { after, ...planned } = await resource.plan(client, options);
  const moved = isMoved && {
    change: "changed" as const,
    fields: [...new Set(["project", ...planned.fields])],
  };
  const take = (): Promise<void> => located(one, resource.apply(client, options));
  const step = { ...planned, ...moved, kind: section.noun, name, values: [], loses: [], take };
  if (step.change === "same") return step;
  if (after === undefined)
    return { ...step, note: `${step.note}; the server is too old to show values` };
  const before = stored && {
    project: stored.project,
    ...(await section.describe(client, name)).fields,
  };
  return { ...step, values: fieldChanges(before ?? {}, { project, ...after }) };
}

function planRemovals(part: Part, planning: Planning): Promise<Step[]> {
  const { section, desired, stored } = part;
  const { client, principal, files } = planning;
  const isPruned = (one: StoredResource): boolean =>
    one.principal === principal && one.project === files.project && !desired.has(one.name);
  const removed = new Map([...stored].filter(([, one]) => isPruned(one)));
  for (const { name, by } of references(part, planning, removed)) {
    if (!removed.has(name)) continue;
    const message = `--prune would remove ${section.noun} ${name}, which ${by()}`;
    throw nlFailure("wrong_state", message, `add ${name} to the files, or remove that reference`);
  }
  return inBatches(inRemovalOrder(removed), async (name) => {
    const { fields, loses } = await section.describe(client, name);
    const removal = { change: "removed", fields: [], note: `loses ${loses.join(", ")}` } as const;
    const take = (): Promise<void> => section.remove(client, name);
    return { ...removal, kind: section.noun, name, values: fieldChanges(fields, {}), loses, take };
  });
}

type Reference = { readonly name: string; readonly by: () => string };

/** The resources of a section that others still depend on after the changes. */
function references(
  { section, desired, stored }: Part,
  { files, principal }: Planning,
  removed: Part["stored"],
): readonly Reference[] {
  const from = (one: NamedResource, verb: string) => (name: string) => ({
    name,
    by: () => `${one.name} ${verb} (${one.location()})`,
  });
  if (section === templates) {
    // The schedules would keep working, but the files could not be applied again.
    const all = files.isSingleFile
      ? []
      : [...files.sections.values()].flatMap((named) => [...named.values()]);
    return all.flatMap((one) => [...one.storedTemplates].map(from(one, "uses")));
  }
  const others = [...stored.values()].filter(
    (one) => one.principal === principal && !desired.has(one.name) && !removed.has(one.name),
  );
  return [
    ...[...desired.values()].flatMap((one) => one.resource.needs?.map(from(one, "needs")) ?? []),
    ...others.flatMap(({ name: other, needs = [] }) =>
      needs.map((name) => ({ name, by: () => `${other} needs, outside these files` })),
    ),
  ];
}

const located = <T>(one: NamedResource, work: Promise<T>): Promise<T> =>
  work.catch((failure: unknown) => Promise.reject(failureAt(subjectOf(one), failure)));

/** Throws the failure of the earliest item, whichever response arrives first. */
async function inBatches<T>(
  items: readonly T[],
  work: (item: T) => Promise<Step>,
): Promise<Step[]> {
  const steps: Step[] = [];
  for (let at = 0; at < items.length; at += REQUESTS_AT_ONCE) {
    const batch = items.slice(at, at + REQUESTS_AT_ONCE).map(work);
    await Promise.allSettled(batch);
    for (const step of batch) steps.push(await step);
  }
  return steps;
}
